// What the pages with HLS players tell a test.

/**
 * Adds a video element, and window.state().
 * @param {() => Date | null} playingDate the date of the frame that is shown
 * @param {() => boolean} ended whether the player has stopped at the end, which may be just before that of the element
 */
export function report(playingDate, ended = () => false) {
	const video = document.createElement("video");
	video.muted = video.autoplay = true;
	document.body.append(video);
	/** @type {string[]} */
	const errors = [];
	let failure = "";
	window.parts = 0;
	window.state = () => ({
		frames: video.getVideoPlaybackQuality().totalVideoFrames,
		audioBytes: video.webkitAudioDecodedByteCount,
		height: video.videoHeight,
		time: video.currentTime,
		ended: video.ended || ended(),
		parts: window.parts,
		delay: (Date.now() - Number(playingDate())) / 1000,
		failure: failure || video.error?.message || "",
		errors,
	});
	const note = (/** @type {string} */ error, /** @type {boolean} */ fatal) => {
		errors.push(error);
		if (fatal) failure ||= error;
	};
	return { video, note };
}
