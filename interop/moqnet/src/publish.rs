//! Publishes tracks whose groups are numbered by their timestamps, and one that counts them.

use crate::{describe, millis, say, wall_clock};
use anyhow::{Context, Result};
use moq_net::{Timescale, Timestamp, datagram, frame::Frame, group, origin, track};
use pico_args::Arguments;
use serde_json::json;
use std::time::Duration;
use tokio::{sync::watch, task::JoinSet, time::Instant};

pub struct Options {
    seconds: Option<f64>,
    first: u64,
    keep: Duration,
    compress: bool,
    datagrams: bool,
}

impl Options {
    pub fn parse(args: &mut Arguments) -> Result<Self> {
        Ok(Self {
            seconds: args.opt_value_from_str("--seconds")?,
            first: args.opt_value_from_str("--first")?.unwrap_or(0),
            keep: args.opt_value_from_fn("--keep", millis)?.unwrap_or(Duration::from_secs(30)),
            compress: args.contains("--compress"),
            datagrams: args.contains("--datagrams"),
        })
    }
}

/// The frames of a track.
#[derive(Clone, Copy)]
pub struct Shape {
    pub name: &'static str,
    /// Microseconds from one frame to the next.
    interval: u64,
    frames_per_group: usize,
    size: usize,
}

pub const SHAPES: [Shape; 4] = [
    Shape { name: "video", interval: 40_000, frames_per_group: 25, size: 1500 },
    Shape { name: "audio", interval: 21_333, frames_per_group: 5, size: 200 },
    Shape { name: "messages", interval: 500_000, frames_per_group: 1, size: 40 },
    Shape { name: "untimed", interval: 250_000, frames_per_group: 2, size: 40 },
];
pub const DATAGRAMS: Shape = Shape { name: "datagrams", interval: 100_000, frames_per_group: 1, size: 40 };

/// Paces the frames of a track until the broadcast ends.
#[derive(Clone)]
struct Pacer {
    began: Instant,
    first: u64,
    frames: u64,
    ended: watch::Receiver<()>,
}

impl Pacer {
    /// Waits until a frame is due, and returns its time and payload.
    async fn next(&mut self, shape: Shape) -> Option<(u64, Vec<u8>)> {
        let time = self.frames * shape.interval;
        tokio::select! {
            _ = self.ended.changed() => return None,
            () = tokio::time::sleep_until(self.began + Duration::from_micros(time)) => self.frames += 1,
        }
        let mut payload = format!("{} {} {} ", wall_clock(), shape.name, self.frames).into_bytes();
        payload.resize(shape.size, b'.');
        Some((self.first + time, payload))
    }
}

pub async fn run(origin: &origin::Producer, name: &str, options: Options) -> Result<()> {
    let route = origin.route(name, origin::RouteOptions::hidden())?;
    let (end, ended) = watch::channel(());
    let pacer = Pacer { began: Instant::now(), first: options.first, frames: 0, ended };
    let mut writers = JoinSet::new();
    for shape in SHAPES {
        let untimed = track::Info::default().with_max_age(options.keep);
        let timed = untimed.clone().with_timescale(Timescale::MICRO);
        let info = match shape.name {
            "video" => timed.with_refresh(track::Refresh::default().with_interval(Duration::from_millis(100))),
            "messages" if options.compress => timed.with_compression(track::Compression::Deflate),
            "untimed" => untimed,
            _ => timed,
        };
        let track = route.broadcast().create_track(shape.name, info).context("the track exists")?;
        writers.spawn(write_groups(track, shape, pacer.clone()));
    }
    if options.datagrams {
        let info = datagram::Info::default().with_timescale(Timescale::MICRO);
        tokio::spawn(write_datagrams(route.broadcast().create_datagrams(DATAGRAMS.name, info).context("the track exists")?, pacer));
    }
    route.announce()?;
    say("announced", json!({"broadcast": name, "identity": route.identity().to_string()}));
    match options.seconds {
        Some(seconds) => tokio::time::sleep(Duration::from_secs_f64(seconds)).await,
        None => drop(tokio::task::spawn_blocking(|| std::io::copy(&mut std::io::stdin(), &mut std::io::sink())).await??),
    }
    drop(end);
    let _finished = writers.join_all().await.into_iter().collect::<Result<Vec<_>>>()?;
    tokio::time::sleep(Duration::from_secs(1)).await; // requests for the last groups may be on their way
    Ok(())
}

/// Writes a track to its end. A request for a key frame makes the next frame begin a group.
async fn write_groups(track: track::Producer, shape: Shape, mut pacer: Pacer) -> Result<track::Finished> {
    let (timed, demand) = (track.info().timescale.is_some(), track.demand());
    let (mut open, mut key, mut groups) = (None::<group::Producer>, 0, pacer.first);
    while let Some((time, payload)) = pacer.next(shape).await {
        let asked = tokio::select! {
            biased;
            request = demand.refresh() => open.is_some() && request.is_ok(),
            () = async {} => false,
        };
        if asked {
            say("key-frame-request", json!({"track": shape.name}));
        }
        if let Some(group) = open.take_if(|_| asked) {
            group.finish_at(time)?;
        }
        if open.is_none() {
            (key, groups) = (if timed { time } else { groups }, groups + 1);
        }
        let timestamp = if timed { Timestamp::from_micros(time)? } else { Timestamp::unscaled(key) };
        say("frame", describe(shape.name, key, timestamp, &payload));
        let frame = Frame::new(timestamp, payload);
        match &mut open {
            Some(group) => group.write_frame(frame)?,
            None => open = Some(track.append_group(frame)?),
        }
        if let Some(group) = open.take_if(|g| g.frame_count() == shape.frames_per_group) {
            // Media says where its groups end, and other tracks do not.
            if timed && shape.frames_per_group > 1 { group.finish_at(time + shape.interval) } else { group.finish() }?;
        }
    }
    if let Some(group) = open {
        group.finish()?;
    }
    say("end", json!({"track": shape.name}));
    Ok(track.finish()?)
}

async fn write_datagrams(mut track: datagram::Producer, mut pacer: Pacer) -> Result<()> {
    while let Some((time, payload)) = pacer.next(DATAGRAMS).await {
        let timestamp = Timestamp::from_micros(time)?;
        say("frame", describe(DATAGRAMS.name, time, timestamp, &payload));
        track.write(datagram::Datagram::new(timestamp, payload))?;
    }
    track.finish();
    Ok(())
}
