//! A publisher and a viewer on the crates moq-net and qmux. They print what they do as JSON lines, each with an `event`.

mod publish;
mod watch;

use anyhow::{Context, Result, bail, ensure};
use moq_net::{Client, Server, Session, Version, clock, origin, setup, transport::poll::Boxable};
use pico_args::Arguments;
use serde_json::{Value, json};
use std::time::{Duration, SystemTime};
use tracing_subscriber::filter::LevelFilter;

const USAGE: &str = "usage: moqnet-peer publish|watch VERSION URL BROADCAST [OPTIONS]

VERSION is moq-lite-06, moq-lite-07, moq-transport-22 or another of the crate. URL begins with tcp:// or ws://.

  --listen           wait at the URL for one client, instead of dialling
  --token JWT        present a token in SETUP
  --renew MS:JWT     present a token within the session, after a time; repeatable
  --datagrams        publish or watch the datagram track \"datagrams\" too
  --log LEVEL        of the crate's log on stderr; default warn

publish has the tracks video, audio and messages, timed in microseconds, and untimed:
  --seconds N        end after that time; default: at the end of stdin
  --first TIME       the number of the first group of each track; default 0
  --keep MS          the maximum age of groups; default 30000
  --compress         compress the messages

watch:
  --track NAME       repeatable; default: those four
  --max-age MS       default 2000
  --behind MS        join that far behind the newest frame
  --from TIME|oldest begin with the group that has this time
  --to TIME          end with the group that has this time
  --ordered          read groups in ascending order, as a player does, and print the gaps
  --fetch GROUP      fetch one group instead of subscribing
  --key-frame MS     ask for a new group after that time
  --list             list the broadcast's tracks too
  --unannounced      do not wait for an announcement";

/// Prints an event.
fn say(event: &str, mut fields: Value) {
    fields["event"] = event.into();
    println!("{fields}");
}

/// Returns the Unix time in microseconds.
fn wall_clock() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |d| d.as_micros() as u64)
}

/// Describes a frame. `sum` is FNV-1a. A payload that begins with the time of its sending has a delay.
fn describe(track: &str, group: u64, timestamp: moq_net::Timestamp, payload: &[u8]) -> Value {
    let sum = payload.iter().fold(0x811c9dc5u32, |h, &b| (h ^ u32::from(b)).wrapping_mul(0x01000193));
    let sent = payload.get(..16).and_then(|digits| str::from_utf8(digits).ok()?.parse::<u64>().ok());
    json!({
        "track": track, "group": group, "size": payload.len(), "sum": sum,
        "timestamp": timestamp.value(), "timescale": timestamp.scale().map(|s| s.as_u64()),
        "delay_us": sent.map(|at| wall_clock().saturating_sub(at)),
    })
}

fn millis(text: &str) -> Result<Duration> {
    Ok(Duration::from_millis(text.parse()?))
}

/// The settings of the session, and the origin whose broadcasts it publishes or receives.
struct Link {
    version: Version,
    url: String,
    listen: bool,
    publishes: bool,
    token: Option<String>,
    origin: origin::Producer,
}

impl Link {
    async fn open(&self) -> Result<Session> {
        let (scheme, rest) = self.url.split_once("://").context("a URL without a scheme")?;
        let (address, alpn) = (rest.split(['/', '?']).next().unwrap_or(rest), self.version.alpn());
        let mut config = qmux::Config::default();
        config.protocol = qmux::Protocol::Negotiate(vec![alpn.into()]);
        let accept = async || -> Result<_> {
            let listener = tokio::net::TcpListener::bind(address).await?;
            say("listening", json!({"address": listener.local_addr()?.to_string()}));
            let (socket, _) = listener.accept().await?;
            socket.set_nodelay(true)?;
            Ok(socket)
        };
        let transport = match (scheme, self.listen) {
            ("tcp", false) => driven(qmux::tcp::connect(address, config).await?),
            ("tcp", true) => driven(qmux::tcp::accept(accept().await?, config).await?),
            ("ws", false) => driven(qmux::ws::Client::new().with_protocol(alpn, &[]).require_protocol().connect(&self.url).await?),
            ("ws", true) => driven(qmux::ws::Server::new().with_protocol(alpn, &[]).accept(accept().await?).await?),
            _ => bail!("unknown scheme {scheme}: want tcp or ws"),
        };
        self.shake_hands(transport).await
    }

    async fn shake_hands(&self, transport: impl Boxable) -> Result<Session> {
        let (now, origin) = (clock::Instant::now(), self.origin.clone());
        let (session, driver) = if self.listen {
            let server = Server::new().with_versions(self.version.into());
            let server = if self.publishes { server.with_publisher(&origin) } else { server.with_subscriber(origin) };
            server.accept(now, transport).await?
        } else {
            let mut client = Client::new().with_versions(self.version.into()).with_url(self.url.parse()?);
            if let Some(token) = &self.token {
                client = client.with_token(setup::Token { kind: setup::Token::OUT_OF_BAND, value: token.clone().into() });
            }
            let client = if self.publishes { client.with_publisher(&origin) } else { client.with_subscriber(origin) };
            client.connect(now, transport).await?
        };
        tokio::spawn(clock::run(driver));
        say("connected", json!({"version": session.version().as_str()}));
        Ok(session)
    }
}

/// Runs the driver of a qmux session.
fn driven((session, driver): (qmux::Session, impl Future<Output: Send> + Send + 'static)) -> qmux::Session {
    tokio::spawn(driver);
    session
}

/// Presents a token after a time, and prints the answer and the token's end.
async fn renew(session: moq_net::auth::Handle, after: Duration, token: String) -> Result<()> {
    tokio::time::sleep(after).await;
    let credential = session.add(token)?;
    let answer = credential.answered().await;
    say("token", json!({"grant": credential.grant().peek().map(|g| format!("{g:?}")), "error": answer.err().map(|e| e.to_string())}));
    say("token-end", json!({"error": credential.closed().await.to_string()}));
    Ok(())
}

/// Prints what the session's tokens allow together, whenever that changes.
async fn report_grants(mut grants: moq_net::auth::Watch) {
    while let Ok(grant) = grants.changed().await {
        say("grant", json!({"grant": grant.map(|g| format!("{g:?}"))}));
    }
}

enum Role {
    Publish(publish::Options),
    Watch(watch::Options),
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let result = run().await.inspect_err(|error| eprintln!("{error:#}"));
    std::process::exit(result.is_err().into()); // the runtime would wait for the end of stdin
}

async fn run() -> Result<()> {
    let mut args = Arguments::from_env();
    let role = match args.subcommand()?.as_deref() {
        Some("publish") => Role::Publish(publish::Options::parse(&mut args)?),
        Some("watch") => Role::Watch(watch::Options::parse(&mut args)?),
        _ => bail!(USAGE),
    };
    let level = args.opt_value_from_str("--log")?.unwrap_or(LevelFilter::WARN);
    tracing_subscriber::fmt().with_max_level(level).with_writer(std::io::stderr).init();
    let renewals = args.values_from_fn("--renew", |text| -> Result<_> {
        let (after, token) = text.split_once(':').context("want MS:JWT")?;
        Ok((millis(after)?, token.to_owned()))
    })?;
    let (origin, driver) = origin::Producer::new(origin::Config::default());
    tokio::spawn(clock::run(driver));
    let link = Link {
        listen: args.contains("--listen"),
        token: args.opt_value_from_str("--token")?,
        version: args.free_from_str().context(USAGE)?,
        url: args.free_from_str().context(USAGE)?,
        publishes: matches!(role, Role::Publish(_)),
        origin,
    };
    let name: String = args.free_from_str().context(USAGE)?;
    ensure!(args.finish().is_empty(), USAGE);

    let session = link.open().await?;
    tokio::spawn(report_grants(session.auth().grant()));
    for (after, token) in renewals {
        tokio::spawn(renew(session.auth(), after, token));
    }
    let work = async {
        match role {
            Role::Publish(options) => publish::run(&link.origin, &name, options).await,
            Role::Watch(options) => watch::run(&link.origin, &session, &name, options).await,
        }
    };
    tokio::select! {
        biased;
        result = work => result?,
        error = session.closed() => bail!("the session has ended: {error}"),
    }
    Ok(session.close().await?)
}
