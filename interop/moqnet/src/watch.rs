//! Watches the tracks of a broadcast until all have ended, and fails if one of them does.

use crate::publish::{DATAGRAMS, SHAPES};
use crate::{describe, millis, say};
use anyhow::{Context, Result};
use moq_net::broadcast::{self, TracksEvent};
use moq_net::track::{self, Item, Order, Range, Start, Subscription};
use moq_net::{Session, group, origin};
use pico_args::Arguments;
use serde_json::json;
use std::time::Duration;
use tokio::task::JoinSet;

#[derive(Clone)]
pub struct Options {
    tracks: Vec<String>,
    range: Range,
    ordered: bool,
    fetch: Option<u64>,
    key_frame: Option<Duration>,
    list: bool,
    datagrams: bool,
    unannounced: bool,
}

impl Options {
    pub fn parse(args: &mut Arguments) -> Result<Self> {
        let mut tracks: Vec<String> = args.values_from_str("--track")?;
        if tracks.is_empty() {
            tracks = SHAPES.map(|shape| shape.name.into()).into();
        }
        let live = Start::Live {
            min: args.opt_value_from_fn("--behind", millis)?.or(Some(Duration::ZERO)),
            max: args.opt_value_from_fn("--max-age", millis)?.or(Some(Duration::from_secs(2))),
        };
        let from =
            args.opt_value_from_fn("--from", |text| if text == "oldest" { Ok(Start::Oldest) } else { text.parse().map(Start::Time) })?;
        let ordered = args.contains("--ordered");
        let mut range = Range::ALL.with_end(args.opt_value_from_str::<_, u64>("--to")?);
        (range.start, range.order) = (from.unwrap_or(live), if ordered { Order::Ascending } else { Order::Descending });
        Ok(Self {
            tracks,
            range,
            ordered,
            fetch: args.opt_value_from_str("--fetch")?,
            key_frame: args.opt_value_from_fn("--key-frame", millis)?,
            list: args.contains("--list"),
            datagrams: args.contains("--datagrams"),
            unannounced: args.contains("--unannounced"),
        })
    }
}

pub async fn run(origin: &origin::Producer, session: &Session, name: &str, options: Options) -> Result<()> {
    let mut following = None;
    let broadcast = if options.unannounced {
        session.consume_broadcast(name)?
    } else {
        following.insert(origin.consume().follow(name, None)?).available().await?.context("no announcement")?
    };
    say("announced", json!({"broadcast": name, "identity": broadcast.info().identity.as_ref().map(|id| id.to_string())}));
    if options.list {
        tokio::spawn(ending("", list(broadcast.clone())));
    }
    if options.datagrams {
        tokio::spawn(ending(DATAGRAMS.name, read_datagrams(broadcast.clone())));
    }
    let mut readers = JoinSet::new();
    for name in &options.tracks {
        readers.spawn(ending(name.clone(), read_track(broadcast.track(name)?, options.clone())));
    }
    readers.join_all().await.into_iter().collect()
}

/// Prints how the reading of a track ends. The list of tracks has no name.
async fn ending(track: impl AsRef<str>, reading: impl Future<Output = Result<()>>) -> Result<()> {
    let result = reading.await;
    say("end", json!({"track": track.as_ref(), "error": result.as_ref().err().map(|e| e.to_string())}));
    result
}

async fn read_track(track: track::Consumer, options: Options) -> Result<()> {
    let name = track.name().to_owned();
    if let Some(key) = options.fetch {
        read_group(name, track.fetch_group(key, None).await?).await;
        return Ok(());
    }
    let mut subscriber = track.subscribe(Subscription::default().with_ranges([options.range])).await?;
    say("subscribed", json!({"track": name, "info": format!("{:?}", subscriber.info())}));
    if let Some(after) = options.key_frame {
        let (control, name) = (subscriber.control(), name.clone());
        tokio::spawn(async move {
            tokio::time::sleep(after).await;
            let error = control.refresh().await.err().map(|e| e.to_string());
            say("key-frame-request", json!({"track": name, "error": error}));
        });
    }
    if options.ordered {
        let mut ordered = subscriber.ordered();
        while let Some(item) = ordered.next_item().await? {
            match item {
                Item::Group(group) => read_group(name.clone(), group).await,
                Item::Gap { range, error, .. } => {
                    say("gap", json!({"track": name, "group": range.start, "below": range.end, "error": error.to_string()}));
                }
                _ => {}
            }
        }
        return Ok(());
    }
    let mut groups = JoinSet::new();
    while let Some(group) = subscriber.recv_group().await? {
        groups.spawn(read_group(name.clone(), group));
        while groups.try_join_next().is_some() {}
    }
    groups.join_all().await;
    Ok(())
}

async fn read_group(track: String, mut group: group::Consumer) {
    let key = group.start;
    say("group", json!({"track": track, "group": key}));
    let error = loop {
        match group.read_frame().await {
            Ok(Some(frame)) => say("frame", describe(&track, key, frame.timestamp, &frame.payload)),
            other => break other.err().map(|e| e.to_string()),
        }
    };
    say("group-end", json!({"track": track, "group": key, "end": group.end(), "error": error}));
}

async fn read_datagrams(broadcast: broadcast::Consumer) -> Result<()> {
    let mut track = broadcast.datagrams(DATAGRAMS.name)?;
    while let Some(datagram) = track.recv().await? {
        say("frame", describe(DATAGRAMS.name, datagram.timestamp.value(), datagram.timestamp, &datagram.payload));
    }
    Ok(())
}

async fn list(broadcast: broadcast::Consumer) -> Result<()> {
    let mut tracks = broadcast.tracks()?;
    while let Some(event) = tracks.next().await? {
        match event {
            TracksEvent::Added { name, info, .. } => say("listed", json!({"track": *name, "info": format!("{info:?}")})),
            TracksEvent::Synced => say("list-complete", json!({})),
            TracksEvent::Removed { name, .. } => say("unlisted", json!({"track": *name, "finished": false})),
            TracksEvent::Finished { name, .. } => say("unlisted", json!({"track": *name, "finished": true})),
            _ => {}
        }
    }
    Ok(())
}
