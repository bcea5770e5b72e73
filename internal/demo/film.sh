#!/bin/sh
# Makes film.mp4, which the demo repeats: colours that wander and a clock, with a small melody. Everything comes back to its
# beginning after 16 seconds. Needs ffmpeg with drawtext, and the font DejaVu Sans Mono.
set -eu
cd "$(dirname "$0")"
angle='2*PI*T/16'
wave="sin(X/W*5+$angle)+sin(Y/H*4-$angle*2)+sin((X/W+Y/H)*4+$angle)"
clock="drawtext=font='DejaVu Sans Mono':text='%{eif\:t\:d\:2}.%{eif\:mod(n,25)*4\:d\:2}':fontsize=40:fontcolor=white:x=24:y=h-60"
# Eight notes of a pentatonic scale, half a second each, over a low one that changes every four seconds.
note='440*pow(2,(st(0,mod(floor(t*2),8))*0+eq(ld(0),1)*4+eq(ld(0),2)*7+eq(ld(0),3)*12+eq(ld(0),4)*9+eq(ld(0),5)*7+eq(ld(0),6)*4+eq(ld(0),7)*2)/12)'
low='110*pow(2,(st(1,mod(floor(t/4),4))*0+eq(ld(1),1)*5+eq(ld(1),2)*9+eq(ld(1),3)*7)/12)'
ffmpeg -y -loglevel error \
	-f lavfi -i "nullsrc=size=320x180:rate=25:duration=16,format=yuv444p,geq=lum='110+28*($wave)':cb='128+34*sin(X/W*3-$angle)':cr='128+34*cos(Y/H*3+$angle)',scale=640:360:flags=bicubic,$clock" \
	-f lavfi -i "aevalsrc='0.25*sin(2*PI*t*$note)*exp(-5*mod(t,0.5))+0.1*sin(2*PI*t*$low)*(1-exp(-40*mod(t,4)))*exp(-0.5*mod(t,4))':sample_rate=48000:duration=16" \
	-c:v libx264 -preset veryslow -crf 24 -g 50 -keyint_min 50 -sc_threshold 0 -bf 0 -pix_fmt yuv420p \
	-c:a aac -b:a 64k -ac 2 -map_metadata -1 -fflags +bitexact -flags +bitexact -movflags +faststart film.mp4
