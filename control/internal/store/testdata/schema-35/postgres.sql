--
-- PostgreSQL database dump
--

\restrict Vas5pwDaoq9YDLpVDZkgbepzcYqcr0nXoF0QBBwRA6CceDGDXh5LIbhpqFmOCue

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: keep_name(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.keep_name() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO usage_names (id, name, expires_ms)
        VALUES (to_jsonb(OLD) ->> TG_ARGV[0], to_jsonb(OLD) ->> TG_ARGV[1],
            (SELECT EXTRACT(EPOCH FROM now() + INTERVAL '7 days') * 1000 FROM revisions WHERE name = 'created before the ledger' AND value < OLD.created_ms))
        ON CONFLICT (id) DO UPDATE SET name = excluded.name;
    RETURN NULL;
END $$;


--
-- Name: seat_taken(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.seat_taken() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE streams SET taken = taken + 1 WHERE id = NEW.stream;
    RETURN NULL;
END $$;


--
-- Name: seats_left(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.seats_left() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE streams SET taken = taken - gone.n
        FROM (SELECT stream, COUNT(*) AS n FROM gone_seats WHERE counted = 1 GROUP BY stream) AS gone WHERE id = gone.stream;
    RETURN NULL;
END $$;


--
-- Name: stream_added(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.stream_added() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE accounts SET stream_count = stream_count + added.n
        FROM (SELECT scope, COUNT(*) AS n FROM new_streams GROUP BY scope) AS added WHERE accounts.scope = added.scope;
    RETURN NULL;
END $$;


--
-- Name: stream_removed(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.stream_removed() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE accounts SET stream_count = stream_count - gone.n
        FROM (SELECT scope, COUNT(*) AS n FROM gone_streams GROUP BY scope) AS gone WHERE accounts.scope = gone.scope;
    RETURN NULL;
END $$;


--
-- Name: waiting_joined(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.waiting_joined() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO waiting_blocks AS b (stream, block, waiting) SELECT stream, place / 100, COUNT(*) FROM joined GROUP BY stream, place / 100
        ON CONFLICT (stream, block) DO UPDATE SET waiting = b.waiting + excluded.waiting;
    RETURN NULL;
END $$;


--
-- Name: waiting_left(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.waiting_left() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE waiting_blocks AS b SET waiting = b.waiting - gone.n
        FROM (SELECT stream, place / 100 AS block, COUNT(*) AS n FROM gone_waiting GROUP BY stream, place / 100) AS gone
        WHERE b.stream = gone.stream AND b.block = gone.block;
    DELETE FROM waiting_blocks AS b USING (SELECT DISTINCT stream, place / 100 AS block FROM gone_waiting) AS gone
        WHERE b.stream = gone.stream AND b.block = gone.block AND b.waiting = 0;
    RETURN NULL;
END $$;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: account_keys; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.account_keys (
    id text NOT NULL,
    scope text NOT NULL,
    name text NOT NULL,
    secret_hash text NOT NULL,
    created_ms bigint NOT NULL
);


--
-- Name: accounts; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.accounts (
    scope text NOT NULL,
    name text NOT NULL,
    secret_hash text NOT NULL,
    created_ms bigint NOT NULL,
    suspended_ms bigint,
    max_streams bigint,
    max_viewers bigint,
    max_month_bytes bigint,
    over_limit text,
    one_viewer bigint,
    max_recording_bytes bigint,
    max_recording_age_s bigint,
    max_transcoded_streams bigint,
    max_broadcasts bigint,
    max_publish_bps bigint,
    stream_count bigint DEFAULT 0 NOT NULL
);


--
-- Name: alerts; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.alerts (
    id text NOT NULL,
    at_ms bigint NOT NULL,
    body text NOT NULL
);


--
-- Name: archives; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.archives (
    id text NOT NULL,
    host text NOT NULL,
    epoch text NOT NULL,
    seq bigint NOT NULL,
    applied bigint NOT NULL,
    seen_ms bigint NOT NULL
);


--
-- Name: changes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.changes (
    id text NOT NULL,
    at_ms bigint NOT NULL,
    who text NOT NULL,
    operator bigint NOT NULL,
    call text NOT NULL,
    target text NOT NULL,
    origin text NOT NULL,
    details text NOT NULL
);


--
-- Name: closed; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.closed (
    id text NOT NULL,
    scope text NOT NULL,
    expires_ms bigint NOT NULL,
    after_rev bigint
);


--
-- Name: cordons; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.cordons (
    node text NOT NULL,
    since_ms bigint NOT NULL
);


--
-- Name: deleted_accounts; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.deleted_accounts (
    scope text NOT NULL,
    max_recording_bytes bigint,
    max_recording_age_s bigint,
    deleted_ms bigint NOT NULL
);


--
-- Name: deleted_streams; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.deleted_streams (
    id text NOT NULL,
    scope text NOT NULL,
    namespace text NOT NULL,
    created_ms bigint NOT NULL,
    deleted_ms bigint NOT NULL
);


--
-- Name: deletion_orders; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.deletion_orders (
    target text NOT NULL,
    at_ms bigint NOT NULL,
    routes_rev bigint NOT NULL,
    ordered_by text NOT NULL
);


--
-- Name: dozing; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.dozing (
    stream text NOT NULL,
    ticket text NOT NULL,
    place bigint NOT NULL,
    seen_ms bigint NOT NULL
);


--
-- Name: evidence_hours; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.evidence_hours (
    stream text NOT NULL,
    hour_ms bigint NOT NULL,
    node text NOT NULL,
    scope text NOT NULL,
    last_ms bigint NOT NULL,
    bytes bigint NOT NULL,
    series text NOT NULL
);


--
-- Name: evidence_sizes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.evidence_sizes (
    stream text NOT NULL,
    scope text NOT NULL,
    stream_bytes bigint NOT NULL,
    viewer_bytes bigint NOT NULL,
    unverified_bytes bigint NOT NULL
);


--
-- Name: evidence_viewers; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.evidence_viewers (
    stream text NOT NULL,
    subject text NOT NULL,
    first_ms bigint NOT NULL,
    last_ms bigint NOT NULL,
    version bigint NOT NULL,
    due_ms bigint NOT NULL,
    judged_ms bigint NOT NULL,
    suspect bigint NOT NULL,
    place text NOT NULL,
    fault_from_ms bigint NOT NULL,
    fault_to_ms bigint NOT NULL,
    faults text NOT NULL,
    scope text NOT NULL,
    unverified bigint NOT NULL,
    bytes bigint NOT NULL,
    sessions text NOT NULL,
    players text NOT NULL
);


--
-- Name: goose_db_version; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.goose_db_version (
    id integer NOT NULL,
    version_id bigint NOT NULL,
    is_applied boolean NOT NULL,
    tstamp timestamp without time zone DEFAULT now() NOT NULL
);


--
-- Name: goose_db_version_id_seq; Type: SEQUENCE; Schema: public; Owner: -
--

ALTER TABLE public.goose_db_version ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.goose_db_version_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: handovers; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.handovers (
    scope text NOT NULL,
    namespace text NOT NULL,
    at_ms bigint NOT NULL,
    scope_rev bigint NOT NULL,
    routes_rev bigint NOT NULL,
    pending bigint NOT NULL,
    ends_ms bigint,
    closed_rev bigint DEFAULT 0 NOT NULL
);


--
-- Name: join_tickets; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.join_tickets (
    secret_hash text NOT NULL,
    region text NOT NULL,
    expires_ms bigint NOT NULL,
    transit bigint
);


--
-- Name: limit_notices; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.limit_notices (
    scope text NOT NULL,
    what text NOT NULL,
    level bigint NOT NULL,
    most bigint NOT NULL,
    period bigint NOT NULL
);


--
-- Name: link_sums; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.link_sums (
    start_ms bigint NOT NULL,
    node text NOT NULL,
    peer text NOT NULL,
    scope text NOT NULL,
    sent_bytes bigint NOT NULL,
    received_bytes bigint NOT NULL
);


--
-- Name: member_replays; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.member_replays (
    stream text NOT NULL,
    anonymous bigint NOT NULL,
    until_ms bigint NOT NULL
);


--
-- Name: members; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.members (
    secret_hash text NOT NULL,
    id text NOT NULL,
    region text NOT NULL,
    url text NOT NULL,
    public_key text NOT NULL,
    certificate text NOT NULL,
    joined_ms bigint NOT NULL,
    removed_ms bigint,
    transit bigint,
    unreached bigint
);


--
-- Name: notes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.notes (
    name text NOT NULL,
    value text NOT NULL,
    at_ms bigint NOT NULL
);


--
-- Name: private_periods; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.private_periods (
    stream text NOT NULL,
    from_ms bigint NOT NULL,
    until_ms bigint NOT NULL
);


--
-- Name: receipts; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.receipts (
    id text NOT NULL,
    owner text NOT NULL,
    frequent bigint NOT NULL,
    answer text NOT NULL,
    expires_ms bigint NOT NULL
);


--
-- Name: recording_choices; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.recording_choices (
    id text NOT NULL,
    stream text NOT NULL,
    public bigint NOT NULL,
    at_ms bigint NOT NULL
);


--
-- Name: recordings; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.recordings (
    id text NOT NULL,
    archive text NOT NULL,
    epoch text NOT NULL,
    scope text NOT NULL,
    owner text NOT NULL,
    broadcast text NOT NULL,
    run text NOT NULL,
    began_ms bigint NOT NULL,
    live bigint NOT NULL,
    first_ms bigint NOT NULL,
    last_ms bigint NOT NULL,
    bytes bigint NOT NULL,
    ordered_by text NOT NULL,
    role bigint DEFAULT 0 NOT NULL
);


--
-- Name: region_prices; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.region_prices (
    region text NOT NULL,
    between_regions text,
    viewers text,
    within_region text
);


--
-- Name: revisions; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.revisions (
    name text NOT NULL,
    value bigint NOT NULL
);


--
-- Name: route_changes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.route_changes (
    after_rev bigint NOT NULL,
    rev bigint NOT NULL,
    scope text NOT NULL,
    namespace text NOT NULL
);


--
-- Name: seats; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.seats (
    stream text NOT NULL,
    subject text NOT NULL,
    since_ms bigint NOT NULL,
    turn_ends_ms bigint,
    expires_ms bigint NOT NULL,
    counted bigint DEFAULT 0 NOT NULL
);


--
-- Name: services; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.services (
    id text NOT NULL,
    report text NOT NULL,
    seen_ms bigint NOT NULL,
    refused_ms bigint DEFAULT 0 NOT NULL,
    tokens_ms bigint DEFAULT 0 NOT NULL,
    tokens text DEFAULT ''::text NOT NULL
);


--
-- Name: signing_keys; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.signing_keys (
    kid text NOT NULL,
    jwk text NOT NULL,
    created_ms bigint NOT NULL
);


--
-- Name: stream_history; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.stream_history (
    stream text NOT NULL,
    step_ms bigint NOT NULL,
    start_ms bigint NOT NULL,
    viewers bigint NOT NULL,
    bitrate bigint NOT NULL
);


--
-- Name: stream_keys; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.stream_keys (
    id text NOT NULL,
    stream text NOT NULL,
    name text NOT NULL,
    secret_hash text NOT NULL,
    created_ms bigint NOT NULL
);


--
-- Name: stream_status; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.stream_status (
    stream text NOT NULL,
    scope text NOT NULL,
    namespace text NOT NULL,
    live bigint NOT NULL,
    since_ms bigint NOT NULL,
    encoder text NOT NULL,
    viewers bigint NOT NULL,
    peak bigint NOT NULL,
    peak_ms bigint NOT NULL,
    bitrate bigint NOT NULL,
    open_ms bigint NOT NULL,
    open_viewers bigint NOT NULL,
    open_bitrate bigint NOT NULL,
    unrecorded bigint
);


--
-- Name: streams; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.streams (
    id text NOT NULL,
    scope text NOT NULL,
    namespace text NOT NULL,
    seats bigint,
    turn_ms bigint,
    public bigint NOT NULL,
    created_ms bigint NOT NULL,
    taken bigint DEFAULT 0 NOT NULL,
    protected bigint,
    one_viewer bigint,
    recorded bigint,
    rewind bigint,
    recorded_ms bigint,
    opens_ms bigint,
    transcoded bigint,
    region text,
    hls_access text,
    private_ms bigint,
    restricted bigint
);


--
-- Name: timed_events; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.timed_events (
    stream text NOT NULL,
    sequence bigint NOT NULL,
    id text NOT NULL,
    type text NOT NULL,
    duration_ms bigint NOT NULL,
    run text NOT NULL,
    time_ms bigint NOT NULL,
    due_ms bigint NOT NULL,
    ends_ms bigint NOT NULL,
    paid_ms bigint NOT NULL,
    size bigint NOT NULL,
    value text NOT NULL
);


--
-- Name: timeline_parts; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.timeline_parts (
    recording text NOT NULL,
    archive text NOT NULL,
    name text NOT NULL,
    timeline text NOT NULL,
    open bigint NOT NULL,
    first_ms bigint NOT NULL,
    last_ms bigint NOT NULL,
    position_ms bigint NOT NULL,
    duration_ms bigint NOT NULL
);


--
-- Name: timelines; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.timelines (
    id text NOT NULL,
    scope text NOT NULL,
    owner text NOT NULL,
    began_ms bigint NOT NULL,
    due bigint NOT NULL,
    announced_ms bigint NOT NULL
);


--
-- Name: tokens; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.tokens (
    id text NOT NULL,
    scope text NOT NULL,
    stream text NOT NULL,
    subject text NOT NULL,
    publisher bigint NOT NULL,
    issued_ms bigint NOT NULL,
    expires_ms bigint NOT NULL
);


--
-- Name: usage_checkpoints; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.usage_checkpoints (
    run text NOT NULL,
    newest_ms bigint NOT NULL,
    sessions text NOT NULL
);


--
-- Name: usage_names; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.usage_names (
    id text NOT NULL,
    name text NOT NULL,
    expires_ms bigint
);


--
-- Name: usage_records; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.usage_records (
    id text NOT NULL,
    node text NOT NULL,
    scope text NOT NULL,
    ended_ms bigint NOT NULL,
    duration_ms bigint NOT NULL,
    token_id text NOT NULL,
    subject text NOT NULL,
    kind text NOT NULL,
    transport text NOT NULL,
    sent_bytes bigint NOT NULL,
    received_bytes bigint NOT NULL,
    reason text NOT NULL,
    counted bigint DEFAULT 0,
    region text
);


--
-- Name: usage_sums; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.usage_sums (
    grain bigint NOT NULL,
    start_ms bigint NOT NULL,
    scope text NOT NULL,
    stream text NOT NULL,
    region text NOT NULL,
    kind text NOT NULL,
    sessions bigint NOT NULL,
    duration_ms bigint NOT NULL,
    sent_bytes bigint NOT NULL,
    received_bytes bigint NOT NULL
);


--
-- Name: waiting; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.waiting (
    stream text NOT NULL,
    ticket text NOT NULL,
    place bigint NOT NULL,
    seen_ms bigint NOT NULL,
    slow bigint DEFAULT 0 NOT NULL
);


--
-- Name: waiting_blocks; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.waiting_blocks (
    stream text NOT NULL,
    block bigint NOT NULL,
    waiting bigint NOT NULL
);


--
-- Name: webhook_events; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.webhook_events (
    webhook text NOT NULL,
    seq bigint NOT NULL,
    id text NOT NULL,
    body text NOT NULL
);


--
-- Name: webhooks; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.webhooks (
    id text NOT NULL,
    scope text NOT NULL,
    name text NOT NULL,
    url text NOT NULL,
    secret text NOT NULL,
    created_ms bigint NOT NULL,
    queued bigint NOT NULL,
    settled bigint NOT NULL,
    sent bigint NOT NULL,
    dropped bigint NOT NULL,
    sent_ms bigint NOT NULL,
    failure text NOT NULL,
    failed_ms bigint NOT NULL
);


--
-- Data for Name: account_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.account_keys (id, scope, name, secret_hash, created_ms) FROM stdin;
key_bv7jbbaepb2upuzm	tn_ejvsttugmozrah3l	web site	afcf85813de880ceff5de6d483f46d3ad64cc4b41af4c572d8f8eb7958b0f4f3	1799524727237
\.


--
-- Data for Name: accounts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.accounts (scope, name, secret_hash, created_ms, suspended_ms, max_streams, max_viewers, max_month_bytes, over_limit, one_viewer, max_recording_bytes, max_recording_age_s, max_transcoded_streams, max_broadcasts, max_publish_bps, stream_count) FROM stdin;
tn_w5vp7wk7yj7hxx2g	unpaid	2f29c58d7df62719186d7d7a71a5f6244488622e8cae463ee97a7c650632d908	1799524726430	1799524727014	\N	\N	\N	\N	0	\N	\N	\N	\N	\N	0
tn_vssv2kv7y4h5cxkr		7bc26abbb0de711add26502d5d5e93894c71db76fb16c401497b83e323428dcc	1799524724823	\N	\N	\N	\N	\N	0	\N	\N	\N	\N	\N	1
tn_ejvsttugmozrah3l	Zoë & Söhne	152ec54bad281ee92b655107bb6e938deec7eb0c528ff753a8037f4f54faab74	1799524724514	\N	7	3	5000000000000	warn	0	500000000000	2592000	2	4	8000000000	3
\.


--
-- Data for Name: alerts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.alerts (id, at_ms, body) FROM stdin;
msg_049b8578c4cd38cb8dc3fcfe9cb38d4e	1799524752000	{"type":"relay.down","at":"2027-01-09T19:59:12Z","node":"east-edge1","region":"east","role":"edge","url":"https://edge1.east.example/","reason":"never heard from"}
msg_0099f7dd819f275cbf5efae91be0605a	1799524752000	{"type":"relay.down","at":"2027-01-09T19:59:12Z","node":"west-edge1","region":"west","role":"edge","url":"https://edge1.west.example/","reason":"never heard from"}
msg_9b147c741d36bc12ab1e842fb7fd86e5	1799524752000	{"type":"region.down","at":"2027-01-09T19:59:12Z","region":"east","reason":"no edge takes viewers"}
msg_ffedd3f178923a9d8131e39949f054dc	1799524752000	{"type":"region.down","at":"2027-01-09T19:59:12Z","region":"west","reason":"no edge takes viewers"}
msg_0a1661ab246db9aa711eb7ac0973139b	1799524752000	{"type":"fleet.down","at":"2027-01-09T19:59:12Z","reason":"no region takes viewers"}
\.


--
-- Data for Name: archives; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.archives (id, host, epoch, seq, applied, seen_ms) FROM stdin;
one		e1	1	0	1799524887457
\.


--
-- Data for Name: changes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.changes (id, at_ms, who, operator, call, target, origin, details) FROM stdin;
01a2fc082f470000sxnsum	1799524724551	key aceb7b82	1	add-account	accounts/tn_ejvsttugmozrah3l	127.0.0.1	{"max_broadcasts":4,"max_month_bytes":5000000000000,"max_publish_bps":8000000000,"max_recording_age_s":2592000,"max_recording_bytes":500000000000,"max_streams":7,"max_transcoded_streams":2,"max_viewers":3,"name":"Zoë \\u0026 Söhne","over_limit":"warn"}
01a2fc0830600000ldoley	1799524724832	key aceb7b82	1	add-account	accounts/tn_vssv2kv7y4h5cxkr	127.0.0.1	{}
01a2fc0836a00000gqgz6d	1799524726432	key aceb7b82	1	add-account	accounts/tn_w5vp7wk7yj7hxx2g	127.0.0.1	{"name":"unpaid"}
01a2fc0838e80000difhmh	1799524727016	key aceb7b82	1	change-account	accounts/tn_w5vp7wk7yj7hxx2g	127.0.0.1	{"suspended":true}
01a2fc0839ca0000zujfih	1799524727242	key aceb7b82	1	add-account-key	accounts/tn_ejvsttugmozrah3l/keys/key_bv7jbbaepb2upuzm	127.0.0.1	{"name":"web site"}
01a2fc083ac30000bjt54j	1799524727491	tn_ejvsttugmozrah3l	0	add-stream	accounts/tn_ejvsttugmozrah3l/streams/st_wzb4t74dbkjs5ybl	127.0.0.1	{"namespace":"demo/cam","public":true,"seats":2,"turn_s":3600}
01a2fc083c55000072vods	1799524727893	tn_ejvsttugmozrah3l	0	add-stream	accounts/tn_ejvsttugmozrah3l/streams/st_lxhebkm6ia2u6ggl	127.0.0.1	{"hls_access":"always","namespace":"demo/frei ü","one_viewer_per_seat":true,"protected":true,"public":false,"record":true,"region":"west","rewind":true,"transcode":true}
01a2fc083ddb0000jr3r4u	1799524728283	tn_vssv2kv7y4h5cxkr	0	add-stream	accounts/tn_vssv2kv7y4h5cxkr/streams/st_23cezmhhjz2rl2tn	127.0.0.1	{"namespace":"closed","seats":0}
01a2fc083f8a0000lyq5a3	1799524728714	tn_ejvsttugmozrah3l	0	add-stream-key	streams/st_wzb4t74dbkjs5ybl/keys/key_hmqpsduu4uvcqh4u	127.0.0.1	{"name":"camera"}
01a2fc0840ca0000yjwvqm	1799524729034	tn_ejvsttugmozrah3l	0	add-stream	accounts/tn_ejvsttugmozrah3l/streams/st_7mtziauynjkprat4	127.0.0.1	{"namespace":"demo/cam/backstage","record":true}
01a2fc08423a0000rpyjsz	1799524729402	tn_ejvsttugmozrah3l	0	remove-stream	streams/st_7mtziauynjkprat4	127.0.0.1	
01a2fc08431c0000zk4gfy	1799524729628	tn_ejvsttugmozrah3l	0	add-webhook	accounts/tn_ejvsttugmozrah3l/webhooks/wh_y73up7j3yv552uww	127.0.0.1	
01a2fc0844e50000qpkxqg	1799524730085	tn_ejvsttugmozrah3l	0	test-webhook	webhooks/wh_y73up7j3yv552uww/test	127.0.0.1	
01a2fc0aa85f0000j4zfdy	1799524886623	tn_ejvsttugmozrah3l	0	kick	tokens/lxhebkm6ia2u6ggl.e5dzajfp6vcx7xjd~71650861b8b99840	127.0.0.1	
01a2fc0aa91d0000eyro4l	1799524886813	key aceb7b82	1	cordon	fleet/west-edge1/cordon	127.0.0.1	{"on":true}
01a2fc0aac8d0000wit3eo	1799524887693	tn_ejvsttugmozrah3l	0	remove-recording	accounts/tn_ejvsttugmozrah3l/recordings/rc_deleted	127.0.0.1	
01a2fc0aad0800003pvic2	1799524887816	key aceb7b82	1	add-account	accounts/tn_a7w6vccfjqatrsts	127.0.0.1	{"max_recording_age_s":3600}
01a2fc0aae250000wjkyuw	1799524888101	key aceb7b82	1	remove-account	accounts/tn_a7w6vccfjqatrsts	127.0.0.1	
01a2fc0aaeab0000dpaiwg	1799524888235	tn_ejvsttugmozrah3l	0	change-stream	streams/st_lxhebkm6ia2u6ggl	127.0.0.1	{"public":true}
01a2fc0aaf590000na2h3l	1799524888409	tn_ejvsttugmozrah3l	0	change-stream	streams/st_lxhebkm6ia2u6ggl	127.0.0.1	{"public":false}
01a2fc0ab04100005zg7c4	1799524888641	tn_ejvsttugmozrah3l	0	change-recording	recordings/rc_kept	127.0.0.1	{"public":true}
01a2fc0ab20d0000mccapx	1799524889101	key aceb7b82	1	invite	members/tickets	127.0.0.1	{"region":"south"}
01a2fc0ab4dd00007pnsmw	1799524889821	key aceb7b82	1	invite	members/tickets	127.0.0.1	{"region":"south"}
01a2fc0ab5650000nqhepv	1799524889957	key aceb7b82	1	set-prices	prices/south	127.0.0.1	{"between_regions":0.138,"viewers":0.085}
01a2fc0ab6560000mvlvjv	1799524890198	tn_ejvsttugmozrah3l	0	add-stream	accounts/tn_ejvsttugmozrah3l/streams/st_pm57dofcsimbtspy	127.0.0.1	{"namespace":"demo/cam/nested"}
\.


--
-- Data for Name: closed; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.closed (id, scope, expires_ms, after_rev) FROM stdin;
lxhebkm6ia2u6ggl.e5dzajfp6vcx7xjd~71650861b8b99840	tn_ejvsttugmozrah3l	1799611130677	1799524733323
\.


--
-- Data for Name: cordons; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.cordons (node, since_ms) FROM stdin;
west-edge1	1799524886794
\.


--
-- Data for Name: deleted_accounts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deleted_accounts (scope, max_recording_bytes, max_recording_age_s, deleted_ms) FROM stdin;
tn_a7w6vccfjqatrsts	\N	3600	1799524888085
\.


--
-- Data for Name: deleted_streams; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deleted_streams (id, scope, namespace, created_ms, deleted_ms) FROM stdin;
st_7mtziauynjkprat4	tn_ejvsttugmozrah3l	demo/cam/backstage	1799524728890	1799524729315
\.


--
-- Data for Name: deletion_orders; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deletion_orders (target, at_ms, routes_rev, ordered_by) FROM stdin;
rc_deleted	1799524887678	1799524887678	tn_ejvsttugmozrah3l
\.


--
-- Data for Name: dozing; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dozing (stream, ticket, place, seen_ms) FROM stdin;
st_wzb4t74dbkjs5ybl	tk_wxbevkbtqngjnegz	1	1799524730766
\.


--
-- Data for Name: evidence_hours; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.evidence_hours (stream, hour_ms, node, scope, last_ms, bytes, series) FROM stdin;
st_wzb4t74dbkjs5ybl	1799521200000	east-origin	tn_ejvsttugmozrah3l	1799524804066	380	[{"id":"AqDUUdyjdhIV","observer":"relay","node":"east-origin","hop":"1","path":"tn_ejvsttugmozrah3l/demo/cam","sees_network":true,"packed":"uoik4K80qMMBh4CAgIAgwJaxAu4FiCcB","words":["publisher"]}]
st_wzb4t74dbkjs5ybl	1799524800000	east-origin	tn_ejvsttugmozrah3l	1799524809066	393	[{"id":"AqDUUdyjdhIV","observer":"relay","node":"east-origin","hop":"1","path":"tn_ejvsttugmozrah3l/demo/cam","sees_network":true,"ended":true,"packed":"4sul4K80iCeHgICAgCDAhD2WAegHAQ==","words":["publisher"]}]
\.


--
-- Data for Name: evidence_sizes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.evidence_sizes (stream, scope, stream_bytes, viewer_bytes, unverified_bytes) FROM stdin;
st_wzb4t74dbkjs5ybl	tn_ejvsttugmozrah3l	773	429	0
\.


--
-- Data for Name: evidence_viewers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.evidence_viewers (stream, subject, first_ms, last_ms, version, due_ms, judged_ms, suspect, place, fault_from_ms, fault_to_ms, faults, scope, unverified, bytes, sessions, players) FROM stdin;
st_wzb4t74dbkjs5ybl	anna	1799524779066	1799524809066	1	1799524959066	1799524809066	0	viewer_connection	1799524779000	1799524809000	[{"place":"viewer_connection","from":1799524779000,"to":1799524809000,"impaired_s":18}]	tn_ejvsttugmozrah3l	0	429	[{"id":"EUp3bUVvkp7h","observer":"session","node":"east-origin","hop":"1","transport":"webtransport","sees_network":true,"ended":true,"packed":"uoik4K80iCeNAsCEPegHkAO4FwCIJ40CwIQ96AeQA7gXAIgnjQLAhD3oB5ADuBcAiCeNAsCEPegHkAO4FwCIJ40CwIQ96AeQA7gXAIgnjQLAhD3oB5ADuBc="}]	
\.


--
-- Data for Name: goose_db_version; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.goose_db_version (id, version_id, is_applied, tstamp) FROM stdin;
1	0	t	2027-01-09 19:58:42.141581
2	1	t	2027-01-09 19:58:42.197914
3	2	t	2027-01-09 19:58:42.589565
4	3	t	2027-01-09 19:58:42.63376
5	4	t	2027-01-09 19:58:42.657573
6	5	t	2027-01-09 19:58:42.68982
7	6	t	2027-01-09 19:58:42.739853
8	7	t	2027-01-09 19:58:42.755164
9	8	t	2027-01-09 19:58:42.777016
10	9	t	2027-01-09 19:58:42.813583
11	10	t	2027-01-09 19:58:42.854872
12	11	t	2027-01-09 19:58:42.86292
13	12	t	2027-01-09 19:58:42.966942
14	13	t	2027-01-09 19:58:42.974165
15	14	t	2027-01-09 19:58:42.977239
16	15	t	2027-01-09 19:58:42.986844
17	16	t	2027-01-09 19:58:43.028592
18	17	t	2027-01-09 19:58:43.073256
19	18	t	2027-01-09 19:58:43.075722
20	19	t	2027-01-09 19:58:43.265271
21	20	t	2027-01-09 19:58:43.336607
22	21	t	2027-01-09 19:58:43.394946
23	22	t	2027-01-09 19:58:43.398061
24	23	t	2027-01-09 19:58:43.410545
25	24	t	2027-01-09 19:58:43.428213
26	25	t	2027-01-09 19:58:43.437916
27	26	t	2027-01-09 19:58:43.469905
28	27	t	2027-01-09 19:58:43.4976
29	28	t	2027-01-09 19:58:43.580135
30	29	t	2027-01-09 19:58:43.620901
31	30	t	2027-01-09 19:58:43.665907
32	31	t	2027-01-09 19:58:43.727951
33	32	t	2027-01-09 19:58:43.760844
34	33	t	2027-01-09 19:58:43.899177
35	34	t	2027-01-09 19:58:43.925589
36	35	t	2027-01-09 19:58:43.939713
\.


--
-- Data for Name: handovers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.handovers (scope, namespace, at_ms, scope_rev, routes_rev, pending, ends_ms, closed_rev) FROM stdin;
tn_ejvsttugmozrah3l	demo/cam/nested	1799524890142	1799524890142	1799524890142	1	\N	0
\.


--
-- Data for Name: join_tickets; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.join_tickets (secret_hash, region, expires_ms, transit) FROM stdin;
f369c27831cb7efb424b71a442f18d07e2272cbc830e8bac1f86d43212f63c07	south	1799528489815	0
\.


--
-- Data for Name: limit_notices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.limit_notices (scope, what, level, most, period) FROM stdin;
tn_ejvsttugmozrah3l	max_month_bytes	0	5000000000000	1798761600000
tn_ejvsttugmozrah3l	max_viewers	2	3	0
\.


--
-- Data for Name: link_sums; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.link_sums (start_ms, node, peer, scope, sent_bytes, received_bytes) FROM stdin;
1799452800000	east-origin	west-origin	tn_ejvsttugmozrah3l	70000	90000
\.


--
-- Data for Name: member_replays; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.member_replays (stream, anonymous, until_ms) FROM stdin;
\.


--
-- Data for Name: members; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.members (secret_hash, id, region, url, public_key, certificate, joined_ms, removed_ms, transit, unreached) FROM stdin;
12f1cf311f9f1f651ea1df6d1dd2da861658b5c287dc5015a1e8acd58ae13dbb	edge	south	https://edge.south.example/	{"kty":"EC","key_ops":["verify"],"alg":"ES256","kid":"member-1","crv":"P-256","x":"eaQc7uQqkKuIuhAs5z6PFT242HRSXpqQJe-DKOGfJm8","y":"aUxu0x5RJbgWtxcV8oH2kPeuXzBlM72HJl8884_GajA"}		1799524889586	\N	0	1
\.


--
-- Data for Name: notes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.notes (name, value, at_ms) FROM stdin;
trees	{"format":1,"version":"HPKMXV3M2XVZLYHTZH4RBHJ64Y","plan":{"issued":"2027-01-09T20:01:10.328841881Z","began":"2027-01-09T19:59:08.338681324Z","terms":"c6b8e5fe1067a92f795795e5f2a2661c","regions":["east","west"],"round_trips_ns":[[0,0],[0,0]],"defaults":{"east":{"source":"east","parents":"/wA=","hold_down":{"since":"0001-01-01T00:00:00Z","span_ns":0}}},"streams":{},"links":[{"from":"west","to":"east"}],"settled":true}}	1799524870328
trees summary	{"version":"HPKMXV3M2XVZLYHTZH4RBHJ64Y","status":{"issued":"2027-01-09T20:01:10Z","cost_per_hour":{"planned":0,"cheapest":0,"from_home":0},"streams":0,"own_trees":0}}	1799524880336
publishers	{"at":"2027-01-09T20:01:30.497966458Z","nodes":{}}	1799524890497
\.


--
-- Data for Name: private_periods; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.private_periods (stream, from_ms, until_ms) FROM stdin;
st_lxhebkm6ia2u6ggl	0	1799524888231
\.


--
-- Data for Name: receipts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.receipts (id, owner, frequent, answer, expires_ms) FROM stdin;
0e27791f84ef03675bdf64b3f244b021e9f7444072c50630b44e12191c03e364	operator key aceb7b82	0	esEwhyXzD6/sisElNjQLHVyapVD3FJUwiF35JatqoPSQkmMHf/W+clGr4+IwIbaw+GjHsFDWUffOdR3f+GTP6+tyTKDAA2ryWzwC4DG1Y2t9A5i/6RWQA0ZGcOB/sGF8seStUNQ54rOf9Ns05yOrDbts6NrL9ygJkUV/ffykK6h7KmKDNLAMoFEAXLp4SOU/Sc1rYKJh0C+ed4Dn3Zk2ToGWyxdOLbBAmYvHIb5e8LjrBQ4x5/3sjVLURkHOtJ8S43ZYC2NIGaUBUg	1799611127232
\.


--
-- Data for Name: recording_choices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.recording_choices (id, stream, public, at_ms) FROM stdin;
rc_kept	st_lxhebkm6ia2u6ggl	1	1799524888622
\.


--
-- Data for Name: recordings; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.recordings (id, archive, epoch, scope, owner, broadcast, run, began_ms, live, first_ms, last_ms, bytes, ordered_by, role) FROM stdin;
rc_kept	one	e1	tn_ejvsttugmozrah3l	st_lxhebkm6ia2u6ggl	tn_ejvsttugmozrah3l/demo/frei ü	kept	1799524887000	0	1799524887000	1799524887000	6000000		0
rc_deleted	one	e1	tn_ejvsttugmozrah3l	st_lxhebkm6ia2u6ggl	tn_ejvsttugmozrah3l/demo/frei ü	deleted	1799524887000	0	1799524887000	1799524887000	6000000	tn_ejvsttugmozrah3l	0
\.


--
-- Data for Name: region_prices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.region_prices (region, between_regions, viewers, within_region) FROM stdin;
south	0.138	0.085	\N
\.


--
-- Data for Name: revisions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.revisions (name, value) FROM stdin;
created before the ledger	0
store	8068193964578633699
cordons	1799524886794
timelines	1
recordings	1799524888622
written	1799524889344
scope	1799524890142
routes	1799524890142
alerts	5
usage folded until	1799524800000
\.


--
-- Data for Name: route_changes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.route_changes (after_rev, rev, scope, namespace) FROM stdin;
1799524733323	1799524887678		
1799524888085	1799524888234	tn_ejvsttugmozrah3l	demo/frei ü
1799524888234	1799524888405	tn_ejvsttugmozrah3l	demo/frei ü
1799524888405	1799524890142	tn_ejvsttugmozrah3l	demo/cam/nested
\.


--
-- Data for Name: seats; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.seats (stream, subject, since_ms, turn_ends_ms, expires_ms, counted) FROM stdin;
st_wzb4t74dbkjs5ybl	anna	1799524730402	1799528330402	1799611130402	1
st_wzb4t74dbkjs5ybl	bert	1799524730597	1799528330597	1799611130597	1
\.


--
-- Data for Name: services; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.services (id, report, seen_ms, refused_ms, tokens_ms, tokens) FROM stdin;
archive-1	{"kind":"archive","region":"east","archive":"one"}	1799524887094	0	0	
\.


--
-- Data for Name: signing_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.signing_keys (kid, jwk, created_ms) FROM stdin;
79ecc6cb27655fa3	{"kty":"EC","key_ops":["sign","verify"],"alg":"ES256","kid":"79ecc6cb27655fa3","crv":"P-256","x":"xPwO3aA4bwzUK7pYWVVt08ybOZoRVsDiz2mktalLQUs","y":"kVRk9gaxRm5TscrAG8R37rp3KbUMvaDO885jZ2jB3Fc","d":"QdQs4agBGW4Plx_AGi-EAMaWD8qF7UonpiJXkeEj3UQ"}	1799524724073
\.


--
-- Data for Name: stream_history; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.stream_history (stream, step_ms, start_ms, viewers, bitrate) FROM stdin;
st_wzb4t74dbkjs5ybl	60000	1799524680000	0	144000
st_wzb4t74dbkjs5ybl	60000	1799524740000	0	144000
st_wzb4t74dbkjs5ybl	3600000	1799521200000	0	144000
st_wzb4t74dbkjs5ybl	60000	1799524800000	0	0
st_wzb4t74dbkjs5ybl	3600000	1799524800000	0	0
\.


--
-- Data for Name: stream_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.stream_keys (id, stream, name, secret_hash, created_ms) FROM stdin;
key_hmqpsduu4uvcqh4u	st_wzb4t74dbkjs5ybl	camera	781774349ecd5d085bcc8d19fb2996d11e4aa3c5caa7e6ce02041ba6a9f6f897	1799524728677
\.


--
-- Data for Name: stream_status; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.stream_status (stream, scope, namespace, live, since_ms, encoder, viewers, peak, peak_ms, bitrate, open_ms, open_viewers, open_bitrate, unrecorded) FROM stdin;
st_wzb4t74dbkjs5ybl	tn_ejvsttugmozrah3l	demo/cam	0	1799524826327		0	0	0	0	0	0	0	0
\.


--
-- Data for Name: streams; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.streams (id, scope, namespace, seats, turn_ms, public, created_ms, taken, protected, one_viewer, recorded, rewind, recorded_ms, opens_ms, transcoded, region, hls_access, private_ms, restricted) FROM stdin;
st_23cezmhhjz2rl2tn	tn_vssv2kv7y4h5cxkr	closed	0	\N	0	1799524728233	0	0	0	0	0	\N	\N	0			\N	0
st_wzb4t74dbkjs5ybl	tn_ejvsttugmozrah3l	demo/cam	2	3600000	1	1799524727380	2	0	0	0	0	\N	\N	0			\N	0
st_lxhebkm6ia2u6ggl	tn_ejvsttugmozrah3l	demo/frei ü	\N	\N	0	1799524727849	0	1	1	1	1	1799524727849	\N	1	west	always	1799524888397	1
st_pm57dofcsimbtspy	tn_ejvsttugmozrah3l	demo/cam/nested	\N	\N	0	1799524890142	0	0	0	0	0	\N	1799524894142	0			\N	0
\.


--
-- Data for Name: timed_events; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.timed_events (stream, sequence, id, type, duration_ms, run, time_ms, due_ms, ends_ms, paid_ms, size, value) FROM stdin;
st_wzb4t74dbkjs5ybl	1799524808554887	lot-7	bid	3600000	20270109T200008Z-s7b2twaf	1400	1799524808554	1799528408554	1799524808654	119	{"by":"Zoë","amount":1200}
\.


--
-- Data for Name: timeline_parts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.timeline_parts (recording, archive, name, timeline, open, first_ms, last_ms, position_ms, duration_ms) FROM stdin;
rc_kept	one	kept	tl_3748c17f4d02e9407f918d39	0	1799524887000	1799524887000	0	24000
rc_deleted	one	deleted	tl_94f7ced37cfb9b76fdd72b2c	0	1799524887000	1799524887000	0	24000
\.


--
-- Data for Name: timelines; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.timelines (id, scope, owner, began_ms, due, announced_ms) FROM stdin;
tl_3748c17f4d02e9407f918d39	tn_ejvsttugmozrah3l	st_lxhebkm6ia2u6ggl	1799524887000	0	1799524887000
tl_94f7ced37cfb9b76fdd72b2c	tn_ejvsttugmozrah3l	st_lxhebkm6ia2u6ggl	1799524887000	0	1799524887000
\.


--
-- Data for Name: tokens; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.tokens (id, scope, stream, subject, publisher, issued_ms, expires_ms) FROM stdin;
wzb4t74dbkjs5ybl.p-sce3mqtbefehza7q	tn_ejvsttugmozrah3l	st_wzb4t74dbkjs5ybl		1	1799524730250	1800129530250
wzb4t74dbkjs5ybl.lqavccsdmbg25qtk	tn_ejvsttugmozrah3l	st_wzb4t74dbkjs5ybl	anna	0	1799524730402	1799528330402
wzb4t74dbkjs5ybl.msdwr732zhndiurr	tn_ejvsttugmozrah3l	st_wzb4t74dbkjs5ybl	bert	0	1799524730597	1799528330597
\.


--
-- Data for Name: usage_checkpoints; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_checkpoints (run, newest_ms, sessions) FROM stdin;
run	1799524730000	1799524730000 5000 70000 90000 "run-1"\n1799524730000 5000 70000 90000 "run-2"\n1799524730000 5000 70000 90000 "run-3"\n
\.


--
-- Data for Name: usage_names; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_names (id, name, expires_ms) FROM stdin;
st_7mtziauynjkprat4	demo/cam/backstage	1800129529316
st_wzb4t74dbkjs5ybl		\N
tn_ejvsttugmozrah3l		\N
		\N
tn_a7w6vccfjqatrsts		1800129688086
\.


--
-- Data for Name: usage_records; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_records (id, node, scope, ended_ms, duration_ms, token_id, subject, kind, transport, sent_bytes, received_bytes, reason, counted, region) FROM stdin;
1	east-edge1	tn_ejvsttugmozrah3l	1796120100000	900000	t1	anna	viewer	webtransport	281250000	120000	closed_by_peer	\N	east
2	east-edge1	tn_ejvsttugmozrah3l	1796122800000	30500			publisher	quic	1000	1125899906842624		\N	east
\.


--
-- Data for Name: usage_sums; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_sums (grain, start_ms, scope, stream, region, kind, sessions, duration_ms, sent_bytes, received_bytes) FROM stdin;
0	1799521200000	tn_ejvsttugmozrah3l	st_wzb4t74dbkjs5ybl	east	publisher	0	5000	70000	90000
0	1799521200000	tn_ejvsttugmozrah3l	st_wzb4t74dbkjs5ybl	east	viewer	0	5000	70000	90000
1	1799452800000	tn_ejvsttugmozrah3l	st_wzb4t74dbkjs5ybl	east	publisher	0	5000	70000	90000
1	1799452800000	tn_ejvsttugmozrah3l	st_wzb4t74dbkjs5ybl	east	viewer	0	5000	70000	90000
2	1799452800000	tn_ejvsttugmozrah3l			publisher	0	5000	70000	90000
2	1799452800000	tn_ejvsttugmozrah3l			viewer	0	5000	70000	90000
\.


--
-- Data for Name: waiting; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.waiting (stream, ticket, place, seen_ms, slow) FROM stdin;
st_wzb4t74dbkjs5ybl	tk_2k7nbs67incng7c3	2	1799524804330	0
\.


--
-- Data for Name: waiting_blocks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.waiting_blocks (stream, block, waiting) FROM stdin;
st_wzb4t74dbkjs5ybl	0	1
\.


--
-- Data for Name: webhook_events; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.webhook_events (webhook, seq, id, body) FROM stdin;
wh_y73up7j3yv552uww	1	msg_7NH2VEZ5EV54H22ETE4STHRZI2	{"type":"webhook.test","at":"2027-01-09T19:58:50Z","scope":"tn_ejvsttugmozrah3l"}
wh_y73up7j3yv552uww	2	msg_KHHAHXXTJONB7GNXZRGR7NGPQO	{"type":"stream.live","at":"2027-01-09T19:58:52Z","scope":"tn_ejvsttugmozrah3l","status":{"stream":"st_wzb4t74dbkjs5ybl","namespace":"demo/cam","live":true,"since":"2027-01-09T19:58:52Z","viewers":0,"peak_viewers":0,"bitrate":144000}}
wh_y73up7j3yv552uww	3	msg_RSAIJP24FGNSS75DPDSF6MTUF5	{"type":"limit.reached","at":"2027-01-09T19:58:52Z","scope":"tn_ejvsttugmozrah3l","limit":{"name":"max_viewers","max":3,"used":3}}
wh_y73up7j3yv552uww	4	msg_CZHTMLOEFIFFNIDO44VBCQQHJV	{"type":"stream.idle","at":"2027-01-09T20:00:42Z","scope":"tn_ejvsttugmozrah3l","status":{"stream":"st_wzb4t74dbkjs5ybl","namespace":"demo/cam","live":false,"since":"2027-01-09T20:00:26Z","viewers":0,"peak_viewers":0,"bitrate":0}}
wh_y73up7j3yv552uww	5	msg_OUV5LPLXXPM7IB54RZOKHX42LB	{"type":"recording.ready","at":"2027-01-09T20:01:27Z","scope":"tn_ejvsttugmozrah3l","recording":{"id":"rc_deleted","broadcast":"tn_ejvsttugmozrah3l/demo/frei ü","run":"deleted","live":false,"first":"2027-01-09T20:01:27Z","last":"2027-01-09T20:01:27Z","bytes":6000000,"stream":"st_lxhebkm6ia2u6ggl","archive":"one"}}
wh_y73up7j3yv552uww	6	msg_T2TOG2L5HRI2EPZ74F3ADN23VP	{"type":"recording.ready","at":"2027-01-09T20:01:27Z","scope":"tn_ejvsttugmozrah3l","recording":{"id":"rc_kept","broadcast":"tn_ejvsttugmozrah3l/demo/frei ü","run":"kept","live":false,"first":"2027-01-09T20:01:27Z","last":"2027-01-09T20:01:27Z","bytes":6000000,"stream":"st_lxhebkm6ia2u6ggl","archive":"one"}}
wh_y73up7j3yv552uww	7	msg_TVBNJQNOOPPPV7IF3NH6JYHNF4	{"type":"timeline.ready","at":"2027-01-09T20:01:27Z","scope":"tn_ejvsttugmozrah3l","timeline":{"id":"tl_3748c17f4d02e9407f918d39","stream":"st_lxhebkm6ia2u6ggl","broadcast":"tn_ejvsttugmozrah3l/demo/frei ü","state":"ended","first":"2027-01-09T20:01:27Z","last":"2027-01-09T20:01:27Z","from_s":0,"duration_s":24,"bytes":6000000,"runs":1,"archive":"one"}}
wh_y73up7j3yv552uww	8	msg_HLF2FLCIKX4XA7PAVGNO4UHFPF	{"type":"timeline.ready","at":"2027-01-09T20:01:27Z","scope":"tn_ejvsttugmozrah3l","timeline":{"id":"tl_94f7ced37cfb9b76fdd72b2c","stream":"st_lxhebkm6ia2u6ggl","broadcast":"tn_ejvsttugmozrah3l/demo/frei ü","state":"ended","first":"2027-01-09T20:01:27Z","last":"2027-01-09T20:01:27Z","from_s":0,"duration_s":24,"bytes":6000000,"runs":1,"archive":"one"}}
\.


--
-- Data for Name: webhooks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.webhooks (id, scope, name, url, secret, created_ms, queued, settled, sent, dropped, sent_ms, failure, failed_ms) FROM stdin;
wh_y73up7j3yv552uww	tn_ejvsttugmozrah3l	down	http://127.0.0.1:30105/hook	5e94c1f40c51ae0c7d359562c9e9b4110e32b62f41a5edb543ad73da8335ae95	1799524729616	8	0	0	0	0	connect: connection refused	1799524853372
\.


--
-- Name: goose_db_version_id_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.goose_db_version_id_seq', 36, true);


--
-- Name: account_keys account_keys_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.account_keys
    ADD CONSTRAINT account_keys_pkey PRIMARY KEY (id);


--
-- Name: account_keys account_keys_secret_hash_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.account_keys
    ADD CONSTRAINT account_keys_secret_hash_key UNIQUE (secret_hash);


--
-- Name: accounts accounts_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.accounts
    ADD CONSTRAINT accounts_pkey PRIMARY KEY (scope);


--
-- Name: alerts alerts_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.alerts
    ADD CONSTRAINT alerts_pkey PRIMARY KEY (id);


--
-- Name: archives archives_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.archives
    ADD CONSTRAINT archives_pkey PRIMARY KEY (id);


--
-- Name: changes changes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.changes
    ADD CONSTRAINT changes_pkey PRIMARY KEY (id);


--
-- Name: closed closed_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.closed
    ADD CONSTRAINT closed_pkey PRIMARY KEY (id);


--
-- Name: cordons cordons_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.cordons
    ADD CONSTRAINT cordons_pkey PRIMARY KEY (node);


--
-- Name: deleted_accounts deleted_accounts_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deleted_accounts
    ADD CONSTRAINT deleted_accounts_pkey PRIMARY KEY (scope);


--
-- Name: deleted_streams deleted_streams_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deleted_streams
    ADD CONSTRAINT deleted_streams_pkey PRIMARY KEY (id);


--
-- Name: deletion_orders deletion_orders_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deletion_orders
    ADD CONSTRAINT deletion_orders_pkey PRIMARY KEY (target);


--
-- Name: dozing dozing_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.dozing
    ADD CONSTRAINT dozing_pkey PRIMARY KEY (stream, ticket);


--
-- Name: evidence_hours evidence_hours_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.evidence_hours
    ADD CONSTRAINT evidence_hours_pkey PRIMARY KEY (stream, hour_ms, node);


--
-- Name: evidence_sizes evidence_sizes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.evidence_sizes
    ADD CONSTRAINT evidence_sizes_pkey PRIMARY KEY (stream);


--
-- Name: evidence_viewers evidence_viewers_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.evidence_viewers
    ADD CONSTRAINT evidence_viewers_pkey PRIMARY KEY (stream, subject);


--
-- Name: goose_db_version goose_db_version_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.goose_db_version
    ADD CONSTRAINT goose_db_version_pkey PRIMARY KEY (id);


--
-- Name: handovers handovers_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.handovers
    ADD CONSTRAINT handovers_pkey PRIMARY KEY (scope, namespace);


--
-- Name: join_tickets join_tickets_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.join_tickets
    ADD CONSTRAINT join_tickets_pkey PRIMARY KEY (secret_hash);


--
-- Name: limit_notices limit_notices_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.limit_notices
    ADD CONSTRAINT limit_notices_pkey PRIMARY KEY (scope, what);


--
-- Name: link_sums link_sums_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.link_sums
    ADD CONSTRAINT link_sums_pkey PRIMARY KEY (start_ms, node, peer, scope);


--
-- Name: member_replays member_replays_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.member_replays
    ADD CONSTRAINT member_replays_pkey PRIMARY KEY (stream, anonymous);


--
-- Name: members members_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.members
    ADD CONSTRAINT members_pkey PRIMARY KEY (secret_hash);


--
-- Name: notes notes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.notes
    ADD CONSTRAINT notes_pkey PRIMARY KEY (name);


--
-- Name: private_periods private_periods_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.private_periods
    ADD CONSTRAINT private_periods_pkey PRIMARY KEY (stream, from_ms);


--
-- Name: receipts receipts_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT receipts_pkey PRIMARY KEY (id);


--
-- Name: recording_choices recording_choices_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.recording_choices
    ADD CONSTRAINT recording_choices_pkey PRIMARY KEY (id);


--
-- Name: recordings recordings_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.recordings
    ADD CONSTRAINT recordings_pkey PRIMARY KEY (id, archive);


--
-- Name: region_prices region_prices_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.region_prices
    ADD CONSTRAINT region_prices_pkey PRIMARY KEY (region);


--
-- Name: revisions revisions_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.revisions
    ADD CONSTRAINT revisions_pkey PRIMARY KEY (name);


--
-- Name: route_changes route_changes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.route_changes
    ADD CONSTRAINT route_changes_pkey PRIMARY KEY (after_rev);


--
-- Name: seats seats_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.seats
    ADD CONSTRAINT seats_pkey PRIMARY KEY (stream, subject);


--
-- Name: services services_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.services
    ADD CONSTRAINT services_pkey PRIMARY KEY (id);


--
-- Name: signing_keys signing_keys_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.signing_keys
    ADD CONSTRAINT signing_keys_pkey PRIMARY KEY (kid);


--
-- Name: stream_history stream_history_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.stream_history
    ADD CONSTRAINT stream_history_pkey PRIMARY KEY (stream, step_ms, start_ms);


--
-- Name: stream_keys stream_keys_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.stream_keys
    ADD CONSTRAINT stream_keys_pkey PRIMARY KEY (id);


--
-- Name: stream_keys stream_keys_secret_hash_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.stream_keys
    ADD CONSTRAINT stream_keys_secret_hash_key UNIQUE (secret_hash);


--
-- Name: stream_status stream_status_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.stream_status
    ADD CONSTRAINT stream_status_pkey PRIMARY KEY (stream);


--
-- Name: streams streams_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.streams
    ADD CONSTRAINT streams_pkey PRIMARY KEY (id);


--
-- Name: streams streams_scope_namespace_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.streams
    ADD CONSTRAINT streams_scope_namespace_key UNIQUE (scope, namespace);


--
-- Name: timed_events timed_events_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.timed_events
    ADD CONSTRAINT timed_events_pkey PRIMARY KEY (stream, sequence);


--
-- Name: timed_events timed_events_stream_id_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.timed_events
    ADD CONSTRAINT timed_events_stream_id_key UNIQUE (stream, id);


--
-- Name: timeline_parts timeline_parts_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.timeline_parts
    ADD CONSTRAINT timeline_parts_pkey PRIMARY KEY (recording, archive, name);


--
-- Name: timelines timelines_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.timelines
    ADD CONSTRAINT timelines_pkey PRIMARY KEY (id);


--
-- Name: tokens tokens_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.tokens
    ADD CONSTRAINT tokens_pkey PRIMARY KEY (id);


--
-- Name: usage_checkpoints usage_checkpoints_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.usage_checkpoints
    ADD CONSTRAINT usage_checkpoints_pkey PRIMARY KEY (run);


--
-- Name: usage_names usage_names_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.usage_names
    ADD CONSTRAINT usage_names_pkey PRIMARY KEY (id);


--
-- Name: usage_records usage_records_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.usage_records
    ADD CONSTRAINT usage_records_pkey PRIMARY KEY (id);


--
-- Name: usage_sums usage_sums_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.usage_sums
    ADD CONSTRAINT usage_sums_pkey PRIMARY KEY (grain, start_ms, scope, stream, region, kind);


--
-- Name: waiting_blocks waiting_blocks_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.waiting_blocks
    ADD CONSTRAINT waiting_blocks_pkey PRIMARY KEY (stream, block);


--
-- Name: waiting waiting_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.waiting
    ADD CONSTRAINT waiting_pkey PRIMARY KEY (stream, ticket);


--
-- Name: webhook_events webhook_events_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.webhook_events
    ADD CONSTRAINT webhook_events_pkey PRIMARY KEY (webhook, seq);


--
-- Name: webhooks webhooks_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.webhooks
    ADD CONSTRAINT webhooks_pkey PRIMARY KEY (id);


--
-- Name: account_keys_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX account_keys_by_scope ON public.account_keys USING btree (scope, created_ms);


--
-- Name: alerts_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX alerts_by_time ON public.alerts USING btree (at_ms);


--
-- Name: changes_by_operator; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX changes_by_operator ON public.changes USING btree (operator, id);


--
-- Name: closed_by_revision; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX closed_by_revision ON public.closed USING btree (after_rev);


--
-- Name: deleted_streams_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX deleted_streams_by_scope ON public.deleted_streams USING btree (scope, deleted_ms);


--
-- Name: deletion_orders_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX deletion_orders_by_time ON public.deletion_orders USING btree (at_ms);


--
-- Name: dozing_by_place; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX dozing_by_place ON public.dozing USING btree (stream, place);


--
-- Name: dozing_by_seen; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX dozing_by_seen ON public.dozing USING btree (seen_ms);


--
-- Name: evidence_hours_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX evidence_hours_by_scope ON public.evidence_hours USING btree (scope, hour_ms);


--
-- Name: evidence_hours_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX evidence_hours_by_time ON public.evidence_hours USING btree (hour_ms);


--
-- Name: evidence_viewers_by_place; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX evidence_viewers_by_place ON public.evidence_viewers USING btree (stream, place, fault_to_ms, fault_from_ms, unverified) WHERE (place <> ''::text);


--
-- Name: evidence_viewers_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX evidence_viewers_by_scope ON public.evidence_viewers USING btree (scope, unverified, last_ms);


--
-- Name: evidence_viewers_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX evidence_viewers_by_time ON public.evidence_viewers USING btree (stream, last_ms, subject, first_ms, unverified);


--
-- Name: evidence_viewers_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX evidence_viewers_due ON public.evidence_viewers USING btree (due_ms) WHERE (due_ms > 0);


--
-- Name: evidence_viewers_faulty; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX evidence_viewers_faulty ON public.evidence_viewers USING btree (stream, last_ms, subject, first_ms, fault_from_ms, fault_to_ms, suspect, place) WHERE ((place <> ''::text) OR (suspect = 1));


--
-- Name: members_by_id; Type: INDEX; Schema: public; Owner: -
--

CREATE UNIQUE INDEX members_by_id ON public.members USING btree (id) WHERE (removed_ms IS NULL);


--
-- Name: receipts_by_expiry; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX receipts_by_expiry ON public.receipts USING btree (expires_ms);


--
-- Name: receipts_by_owner; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX receipts_by_owner ON public.receipts USING btree (owner, frequent, expires_ms);


--
-- Name: recording_choices_by_stream; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX recording_choices_by_stream ON public.recording_choices USING btree (stream);


--
-- Name: recordings_by_archive; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX recordings_by_archive ON public.recordings USING btree (archive, role);


--
-- Name: recordings_by_owner; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX recordings_by_owner ON public.recordings USING btree (owner, began_ms, id, archive);


--
-- Name: recordings_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX recordings_by_scope ON public.recordings USING btree (scope, began_ms, id, archive);


--
-- Name: recordings_live; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX recordings_live ON public.recordings USING btree (owner, archive) WHERE (live = 1);


--
-- Name: recordings_to_delete; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX recordings_to_delete ON public.recordings USING btree (archive) WHERE (ordered_by <> ''::text);


--
-- Name: seats_by_counted; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX seats_by_counted ON public.seats USING btree (stream, counted);


--
-- Name: seats_by_expiry; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX seats_by_expiry ON public.seats USING btree (expires_ms);


--
-- Name: seats_by_stream; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX seats_by_stream ON public.seats USING btree (stream, expires_ms);


--
-- Name: seats_by_turn; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX seats_by_turn ON public.seats USING btree (turn_ends_ms);


--
-- Name: stream_history_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX stream_history_by_time ON public.stream_history USING btree (step_ms, start_ms);


--
-- Name: stream_keys_by_stream; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX stream_keys_by_stream ON public.stream_keys USING btree (stream, created_ms);


--
-- Name: stream_status_unrecorded; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX stream_status_unrecorded ON public.stream_status USING btree (scope, namespace) WHERE (unrecorded = 1);


--
-- Name: streams_by_name; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX streams_by_name ON public.streams USING btree (scope, namespace COLLATE "C");


--
-- Name: timeline_parts_by_name; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX timeline_parts_by_name ON public.timeline_parts USING btree (name, archive);


--
-- Name: timeline_parts_by_timeline; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX timeline_parts_by_timeline ON public.timeline_parts USING btree (timeline);


--
-- Name: timelines_by_owner; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX timelines_by_owner ON public.timelines USING btree (owner, began_ms, id);


--
-- Name: timelines_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX timelines_by_scope ON public.timelines USING btree (scope, began_ms, id);


--
-- Name: timelines_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX timelines_due ON public.timelines USING btree (id) WHERE (due = 1);


--
-- Name: tokens_by_expiry; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX tokens_by_expiry ON public.tokens USING btree (expires_ms);


--
-- Name: tokens_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX tokens_by_scope ON public.tokens USING btree (scope, id);


--
-- Name: tokens_by_seat; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX tokens_by_seat ON public.tokens USING btree (stream, subject);


--
-- Name: usage_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX usage_by_scope ON public.usage_records USING btree (scope, ended_ms);


--
-- Name: usage_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX usage_by_time ON public.usage_records USING btree (ended_ms);


--
-- Name: usage_names_by_expiry; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX usage_names_by_expiry ON public.usage_names USING btree (expires_ms) WHERE (expires_ms IS NOT NULL);


--
-- Name: usage_pending; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX usage_pending ON public.usage_records USING btree (id) WHERE (counted = 0);


--
-- Name: usage_sums_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX usage_sums_by_scope ON public.usage_sums USING btree (grain, scope, start_ms);


--
-- Name: usage_whole_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX usage_whole_by_scope ON public.usage_records USING btree (scope, ended_ms) WHERE (counted IS NULL);


--
-- Name: usage_whole_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX usage_whole_by_time ON public.usage_records USING btree (ended_ms) WHERE (counted IS NULL);


--
-- Name: waiting_blocks_by_stream; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX waiting_blocks_by_stream ON public.waiting_blocks USING btree (stream, block, waiting);


--
-- Name: waiting_by_place; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX waiting_by_place ON public.waiting USING btree (stream, place, seen_ms);


--
-- Name: waiting_by_seen; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX waiting_by_seen ON public.waiting USING btree (stream, seen_ms);


--
-- Name: webhooks_by_scope; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX webhooks_by_scope ON public.webhooks USING btree (scope);


--
-- Name: accounts keep_account_name; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER keep_account_name AFTER DELETE ON public.accounts FOR EACH ROW EXECUTE FUNCTION public.keep_name('scope', 'name');


--
-- Name: streams keep_stream_name; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER keep_stream_name AFTER DELETE ON public.streams FOR EACH ROW EXECUTE FUNCTION public.keep_name('id', 'namespace');


--
-- Name: seats seat_taken; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER seat_taken AFTER INSERT ON public.seats FOR EACH ROW WHEN ((new.counted = 1)) EXECUTE FUNCTION public.seat_taken();


--
-- Name: seats seats_left; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER seats_left AFTER DELETE ON public.seats REFERENCING OLD TABLE AS gone_seats FOR EACH STATEMENT EXECUTE FUNCTION public.seats_left();


--
-- Name: streams stream_added; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER stream_added AFTER INSERT ON public.streams REFERENCING NEW TABLE AS new_streams FOR EACH STATEMENT EXECUTE FUNCTION public.stream_added();


--
-- Name: streams stream_removed; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER stream_removed AFTER DELETE ON public.streams REFERENCING OLD TABLE AS gone_streams FOR EACH STATEMENT EXECUTE FUNCTION public.stream_removed();


--
-- Name: waiting waiting_joined; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER waiting_joined AFTER INSERT ON public.waiting REFERENCING NEW TABLE AS joined FOR EACH STATEMENT EXECUTE FUNCTION public.waiting_joined();


--
-- Name: waiting waiting_left; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER waiting_left AFTER DELETE ON public.waiting REFERENCING OLD TABLE AS gone_waiting FOR EACH STATEMENT EXECUTE FUNCTION public.waiting_left();


--
-- Name: account_keys account_keys_scope_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.account_keys
    ADD CONSTRAINT account_keys_scope_fkey FOREIGN KEY (scope) REFERENCES public.accounts(scope) ON DELETE CASCADE;


--
-- Name: dozing dozing_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.dozing
    ADD CONSTRAINT dozing_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: handovers handovers_scope_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.handovers
    ADD CONSTRAINT handovers_scope_fkey FOREIGN KEY (scope) REFERENCES public.accounts(scope) ON DELETE CASCADE;


--
-- Name: limit_notices limit_notices_scope_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.limit_notices
    ADD CONSTRAINT limit_notices_scope_fkey FOREIGN KEY (scope) REFERENCES public.accounts(scope) ON DELETE CASCADE;


--
-- Name: member_replays member_replays_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.member_replays
    ADD CONSTRAINT member_replays_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: private_periods private_periods_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.private_periods
    ADD CONSTRAINT private_periods_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: recording_choices recording_choices_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.recording_choices
    ADD CONSTRAINT recording_choices_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: recordings recordings_archive_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.recordings
    ADD CONSTRAINT recordings_archive_fkey FOREIGN KEY (archive) REFERENCES public.archives(id) ON DELETE CASCADE;


--
-- Name: seats seats_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.seats
    ADD CONSTRAINT seats_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: stream_keys stream_keys_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.stream_keys
    ADD CONSTRAINT stream_keys_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: streams streams_scope_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.streams
    ADD CONSTRAINT streams_scope_fkey FOREIGN KEY (scope) REFERENCES public.accounts(scope) ON DELETE CASCADE;


--
-- Name: timed_events timed_events_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.timed_events
    ADD CONSTRAINT timed_events_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: timeline_parts timeline_parts_recording_archive_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.timeline_parts
    ADD CONSTRAINT timeline_parts_recording_archive_fkey FOREIGN KEY (recording, archive) REFERENCES public.recordings(id, archive) ON DELETE CASCADE;


--
-- Name: waiting_blocks waiting_blocks_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.waiting_blocks
    ADD CONSTRAINT waiting_blocks_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: waiting waiting_stream_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.waiting
    ADD CONSTRAINT waiting_stream_fkey FOREIGN KEY (stream) REFERENCES public.streams(id) ON DELETE CASCADE;


--
-- Name: webhook_events webhook_events_webhook_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.webhook_events
    ADD CONSTRAINT webhook_events_webhook_fkey FOREIGN KEY (webhook) REFERENCES public.webhooks(id) ON DELETE CASCADE;


--
-- Name: webhooks webhooks_scope_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.webhooks
    ADD CONSTRAINT webhooks_scope_fkey FOREIGN KEY (scope) REFERENCES public.accounts(scope) ON DELETE CASCADE;


--
-- PostgreSQL database dump complete
--

\unrestrict Vas5pwDaoq9YDLpVDZkgbepzcYqcr0nXoF0QBBwRA6CceDGDXh5LIbhpqFmOCue

