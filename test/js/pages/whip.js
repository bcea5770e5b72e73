// Publishes the camera and a steady tone by WHIP, as any page can. window.whip has what the server answered; stop() ends the
// session.

import { query } from "../query.mjs";

const camera = await navigator.mediaDevices.getUserMedia({ video: { width: 640, height: 480 } });
const sound = new AudioContext();
const [tone, tape] = [sound.createOscillator(), sound.createMediaStreamDestination()];
tone.connect(tape);
tone.start();
camera.addTrack(tape.stream.getAudioTracks()[0]);
const peer = new RTCPeerConnection({ bundlePolicy: "max-bundle" });
const layers = [{ rid: "low", scaleResolutionDownBy: 2, maxBitrate: 60_000 }, { rid: "high", scaleResolutionDownBy: 1 }];
for (const track of camera.getTracks()) {
	const simulcast = query.simulcast && track.kind === "video";
	const { sender } = peer.addTransceiver(track, { direction: "sendonly", streams: [camera], sendEncodings: simulcast ? layers : [] });
	if (simulcast) await sender.setParameters({ ...sender.getParameters(), degradationPreference: "maintain-resolution" });
}
await peer.setLocalDescription();
const answer = await fetch(query.to, {
	method: "POST",
	headers: { "Content-Type": "application/sdp", Authorization: `Bearer ${query.token}` },
	body: peer.localDescription.sdp,
});
const session = new URL(answer.headers.get("Location") ?? "", query.to);
const text = await answer.text();
// On a busy machine Chromium estimates too little bandwidth for the higher layer.
const sdp = query.simulcast ? text.replaceAll("packetization-mode", "x-google-min-bitrate=1500;x-google-start-bitrate=1500;$&") : text;
if (answer.ok) await peer.setRemoteDescription({ type: "answer", sdp });

const request = async (method, headers, body) => (await fetch(session, { method, headers, body })).status;
window.whip = {
	status: answer.status,
	text,
	state: () => peer.connectionState,
	trickle: () => request("PATCH", { "Content-Type": "application/trickle-ice-sdpfrag", "If-Match": answer.headers.get("ETag") }, "a=end-of-candidates\r\n"),
	stop: () => request("DELETE"),
};
