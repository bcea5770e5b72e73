--
-- PostgreSQL database dump
--

\restrict dPLYrGHNPpDy0tuWEgeJ0bQ44H0crpMcpcQ0rCFL6MmEwEZ1PdVvcCUqwwD807g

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
    max_transcoded_streams bigint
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
    expires_ms bigint NOT NULL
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
    removed_ms bigint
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
    ordered_by text NOT NULL
);


--
-- Name: revisions; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.revisions (
    name text NOT NULL,
    value bigint NOT NULL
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
    region text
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
key_c45nwh3jeixklxv5	tn_7cltw75f32smk2ab	web site	7f800e16ae24d20b73667f2ee75c89258446fe3f4e8b0aa7cb7bb6d280b70489	1798817519906
\.


--
-- Data for Name: accounts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.accounts (scope, name, secret_hash, created_ms, suspended_ms, max_streams, max_viewers, max_month_bytes, over_limit, one_viewer, max_recording_bytes, max_recording_age_s, max_transcoded_streams) FROM stdin;
tn_oliifiwmlpxbt2tw	unpaid	2dbb13cd2eace4bc895201d9197e9c1481e6e842023a19490b08bf7050e0c8be	1798817519386	1798817519827	\N	\N	\N	\N	0	\N	\N	\N
tn_potpw5dlfz76ocxf		33fd846cf1ff9c89293fc721028b8bf6d78b192c56796064139394e60b01270a	1798817518322	\N	\N	\N	\N	\N	0	\N	\N	\N
tn_7cltw75f32smk2ab	Zoë & Söhne	6366aa0db4a72ebf32ed95fe34ac02e0ed16cc4b801ca9e2137e42b84a0d046e	1798817518255	\N	7	3	5000000000000	warn	0	500000000000	2592000	2
\.


--
-- Data for Name: alerts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.alerts (id, at_ms, body) FROM stdin;
msg_7be2fc4708b44c3bc38099fbce0a54a7	1798817545000	{"type":"relay.down","at":"2027-01-01T15:32:25Z","node":"east-edge1","region":"east","role":"edge","url":"https://edge1.east.example/","reason":"never heard from"}
msg_85efa2a222aa93b981ae7a39d84a1f48	1798817545000	{"type":"relay.down","at":"2027-01-01T15:32:25Z","node":"west-origin","region":"west","role":"origin","url":"https://origin.west.example/","reason":"never heard from"}
msg_c7229a9ae14e049cc8d8ef0525490de7	1798817545000	{"type":"relay.down","at":"2027-01-01T15:32:25Z","node":"west-edge1","region":"west","role":"edge","url":"https://edge1.west.example/","reason":"never heard from"}
msg_ba4d4de8db0c9a2d63e03761a0ac9e94	1798817545000	{"type":"region.down","at":"2027-01-01T15:32:25Z","region":"east","reason":"no edge takes viewers"}
msg_6f5c0a63489e26cb792f86163bd5eb91	1798817545000	{"type":"region.down","at":"2027-01-01T15:32:25Z","region":"west","reason":"origin down"}
msg_6be6e097c58ccdce25e538de4bd8d476	1798817545000	{"type":"fleet.down","at":"2027-01-01T15:32:25Z","reason":"no region takes viewers"}
msg_2b81f4a784b53520c40d6f4c1f814dac	1798817609000	{"type":"relay.down","at":"2027-01-01T15:33:29Z","node":"east-origin","region":"east","role":"origin","url":"https://origin.east.example/","reason":"no heartbeat","last_heartbeat_s_ago":6}
\.


--
-- Data for Name: archives; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.archives (id, host, epoch, seq, applied, seen_ms) FROM stdin;
one		e1	1	0	1798817609660
\.


--
-- Data for Name: changes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.changes (id, at_ms, who, operator, call, target, origin, details) FROM stdin;
01a2d1e112b000004yhnix	1798817518256	key aceb7b82	1	add-account	accounts/tn_7cltw75f32smk2ab	127.0.0.1	{"max_month_bytes":5000000000000,"max_recording_age_s":2592000,"max_recording_bytes":500000000000,"max_streams":7,"max_transcoded_streams":2,"max_viewers":3,"name":"Zoë \\u0026 Söhne","over_limit":"warn"}
01a2d1e112f30000bkylfn	1798817518323	key aceb7b82	1	add-account	accounts/tn_potpw5dlfz76ocxf	127.0.0.1	{}
01a2d1e117220000yfuug6	1798817519394	key aceb7b82	1	add-account	accounts/tn_oliifiwmlpxbt2tw	127.0.0.1	{"name":"unpaid"}
01a2d1e118d700006lmmv3	1798817519831	key aceb7b82	1	change-account	accounts/tn_oliifiwmlpxbt2tw	127.0.0.1	{"suspended":true}
01a2d1e1192d0000ijfpw7	1798817519917	key aceb7b82	1	add-account-key	accounts/tn_7cltw75f32smk2ab/keys/key_c45nwh3jeixklxv5	127.0.0.1	{"name":"web site"}
01a2d1e119ae0000nmbstu	1798817520046	tn_7cltw75f32smk2ab	0	add-stream	accounts/tn_7cltw75f32smk2ab/streams/st_ocy2hr7dzzqrnnbm	127.0.0.1	{"namespace":"demo/cam","public":true,"seats":2,"turn_s":3600}
01a2d1e11adf0000wyj777	1798817520351	tn_7cltw75f32smk2ab	0	add-stream	accounts/tn_7cltw75f32smk2ab/streams/st_sr77l46qthg5c6rp	127.0.0.1	{"namespace":"demo/frei ü","one_viewer_per_seat":true,"protected":true,"public":false,"record":true,"region":"west","rewind":true,"transcode":true}
01a2d1e11c460000x7jnyp	1798817520710	tn_potpw5dlfz76ocxf	0	add-stream	accounts/tn_potpw5dlfz76ocxf/streams/st_ri4l26m4x7neuwkh	127.0.0.1	{"namespace":"closed","seats":0}
01a2d1e11d540000thpsmv	1798817520980	tn_7cltw75f32smk2ab	0	add-stream-key	streams/st_ocy2hr7dzzqrnnbm/keys/key_pnz2er64tl4ndvkh	127.0.0.1	{"name":"camera"}
01a2d1e11de40000mau2vu	1798817521124	tn_7cltw75f32smk2ab	0	add-stream	accounts/tn_7cltw75f32smk2ab/streams/st_7oezmymjg3pdqrg4	127.0.0.1	{"namespace":"demo/cam/backstage","record":true}
01a2d1e11f460000cjd4u2	1798817521478	tn_7cltw75f32smk2ab	0	remove-stream	streams/st_7oezmymjg3pdqrg4	127.0.0.1	
01a2d1e1202a0000i3bjjm	1798817521706	tn_7cltw75f32smk2ab	0	add-webhook	accounts/tn_7cltw75f32smk2ab/webhooks/wh_h7khlox73rkhqav6	127.0.0.1	
01a2d1e120c30000ulv7xd	1798817521859	tn_7cltw75f32smk2ab	0	test-webhook	webhooks/wh_h7khlox73rkhqav6/test	127.0.0.1	
01a2d1e273b700004wuolt	1798817608631	tn_7cltw75f32smk2ab	0	kick	tokens/sr77l46qthg5c6rp.kjnra67tpbbamxsc~6fd8de641067c742	127.0.0.1	
01a2d1e274dc00002o47tl	1798817608924	key aceb7b82	1	cordon	fleet/west-edge1/cordon	127.0.0.1	{"on":true}
01a2d1e2784b00007ylikd	1798817609803	tn_7cltw75f32smk2ab	0	remove-recording	accounts/tn_7cltw75f32smk2ab/recordings/rc_deleted	127.0.0.1	
01a2d1e278c20000bf7ai5	1798817609922	key aceb7b82	1	add-account	accounts/tn_fxfz5ngjihftq2go	127.0.0.1	{"max_recording_age_s":3600}
01a2d1e279bc0000aa7ilo	1798817610172	key aceb7b82	1	remove-account	accounts/tn_fxfz5ngjihftq2go	127.0.0.1	
01a2d1e27ad50000ruccmi	1798817610453	key aceb7b82	1	invite	members/tickets	127.0.0.1	{"region":"south"}
01a2d1e27c530000mn35fy	1798817610835	key aceb7b82	1	invite	members/tickets	127.0.0.1	{"region":"south"}
01a2d1e27d060000akrwpl	1798817611014	tn_7cltw75f32smk2ab	0	add-stream	accounts/tn_7cltw75f32smk2ab/streams/st_wl657hqowjg643ju	127.0.0.1	{"namespace":"demo/cam/nested"}
\.


--
-- Data for Name: closed; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.closed (id, scope, expires_ms, after_rev) FROM stdin;
sr77l46qthg5c6rp.kjnra67tpbbamxsc~6fd8de641067c742	tn_7cltw75f32smk2ab	1798903922139	1798817525456
\.


--
-- Data for Name: cordons; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.cordons (node, since_ms) FROM stdin;
west-edge1	1798817608899
\.


--
-- Data for Name: deleted_accounts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deleted_accounts (scope, max_recording_bytes, max_recording_age_s, deleted_ms) FROM stdin;
tn_fxfz5ngjihftq2go	\N	3600	1798817610165
\.


--
-- Data for Name: deleted_streams; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deleted_streams (id, scope, namespace, created_ms, deleted_ms) FROM stdin;
st_7oezmymjg3pdqrg4	tn_7cltw75f32smk2ab	demo/cam/backstage	1798817521085	1798817521448
\.


--
-- Data for Name: deletion_orders; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deletion_orders (target, at_ms, routes_rev, ordered_by) FROM stdin;
rc_deleted	1798817609798	1798817609798	tn_7cltw75f32smk2ab
\.


--
-- Data for Name: dozing; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dozing (stream, ticket, place, seen_ms) FROM stdin;
st_ocy2hr7dzzqrnnbm	tk_efdjaapebprwkncs	1	1798817522217
\.


--
-- Data for Name: goose_db_version; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.goose_db_version (id, version_id, is_applied, tstamp) FROM stdin;
1	0	t	2027-01-01 15:31:55.995553
2	1	t	2027-01-01 15:31:56.068575
3	2	t	2027-01-01 15:31:56.294897
4	3	t	2027-01-01 15:31:56.318428
5	4	t	2027-01-01 15:31:56.337736
6	5	t	2027-01-01 15:31:56.343576
7	6	t	2027-01-01 15:31:56.362719
8	7	t	2027-01-01 15:31:56.367964
9	8	t	2027-01-01 15:31:56.380372
10	9	t	2027-01-01 15:31:56.401965
11	10	t	2027-01-01 15:31:56.422643
12	11	t	2027-01-01 15:31:56.42487
13	12	t	2027-01-01 15:31:56.481567
14	13	t	2027-01-01 15:31:56.48469
15	14	t	2027-01-01 15:31:56.486022
16	15	t	2027-01-01 15:31:56.490463
17	16	t	2027-01-01 15:31:56.52961
18	17	t	2027-01-01 15:31:56.562327
19	18	t	2027-01-01 15:31:56.566071
20	19	t	2027-01-01 15:31:56.642352
21	20	t	2027-01-01 15:31:56.695137
22	21	t	2027-01-01 15:31:56.726375
23	22	t	2027-01-01 15:31:56.730051
24	23	t	2027-01-01 15:31:56.778099
\.


--
-- Data for Name: handovers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.handovers (scope, namespace, at_ms, scope_rev, routes_rev, pending, ends_ms, closed_rev) FROM stdin;
tn_7cltw75f32smk2ab	demo/cam/nested	1798817610970	1798817610970	1798817610970	1	\N	0
\.


--
-- Data for Name: join_tickets; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.join_tickets (secret_hash, region, expires_ms) FROM stdin;
d585277ca658e4ec3900c0e85a4038e6c24c6d63eeea7333e60f6c73f54fc3d9	south	1798821210829
\.


--
-- Data for Name: limit_notices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.limit_notices (scope, what, level, most, period) FROM stdin;
tn_7cltw75f32smk2ab	max_viewers	2	3	0
tn_7cltw75f32smk2ab	max_month_bytes	0	5000000000000	1798761600000
\.


--
-- Data for Name: link_sums; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.link_sums (start_ms, node, peer, scope, sent_bytes, received_bytes) FROM stdin;
1798761600000	east-origin	west-origin	tn_7cltw75f32smk2ab	70000	90000
\.


--
-- Data for Name: members; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.members (secret_hash, id, region, url, public_key, certificate, joined_ms, removed_ms) FROM stdin;
12f1cf311f9f1f651ea1df6d1dd2da861658b5c287dc5015a1e8acd58ae13dbb	edge	south	https://edge.south.example/	{"kty":"EC","key_ops":["verify"],"alg":"ES256","kid":"member-1","crv":"P-256","x":"cp73xzoPrql_BJdyPuDJMaL6yIULFmsCoe5v_hdSaxE","y":"XDaacLFXu8wA3UUg9oRB3zSG8BzubYov23NMHeFW0LU"}		1798817610661	\N
\.


--
-- Data for Name: notes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.notes (name, value, at_ms) FROM stdin;
publishers	{"at":"2027-01-01T15:33:31.196126475Z","nodes":{}}	1798817611196
\.


--
-- Data for Name: recordings; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.recordings (id, archive, epoch, scope, owner, broadcast, run, began_ms, live, first_ms, last_ms, bytes, ordered_by) FROM stdin;
rc_kept	one	e1	tn_7cltw75f32smk2ab	st_sr77l46qthg5c6rp	tn_7cltw75f32smk2ab/demo/frei ü	kept	1798817609000	0	1798817609000	1798817609000	6000000	
rc_deleted	one	e1	tn_7cltw75f32smk2ab	st_sr77l46qthg5c6rp	tn_7cltw75f32smk2ab/demo/frei ü	deleted	1798817609000	0	1798817609000	1798817609000	6000000	tn_7cltw75f32smk2ab
\.


--
-- Data for Name: revisions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.revisions (name, value) FROM stdin;
created before the ledger	0
store	9116401145748561786
usage folded until	1798815600000
cordons	1798817608899
alerts	7
written	1798817610455
scope	1798817610970
routes	1798817610970
\.


--
-- Data for Name: seats; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.seats (stream, subject, since_ms, turn_ends_ms, expires_ms, counted) FROM stdin;
st_ocy2hr7dzzqrnnbm	anna	1798817521996	1798821121996	1798903921996	1
st_ocy2hr7dzzqrnnbm	bert	1798817522076	1798821122076	1798903922076	1
\.


--
-- Data for Name: services; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.services (id, report, seen_ms, refused_ms, tokens_ms, tokens) FROM stdin;
archive-1	{"kind":"archive","region":"east","archive":"one"}	1798817609214	0	0	
\.


--
-- Data for Name: signing_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.signing_keys (kid, jwk, created_ms) FROM stdin;
ce779b815488bd48	{"kty":"EC","key_ops":["sign","verify"],"alg":"ES256","kid":"ce779b815488bd48","crv":"P-256","x":"d2GQ94UbiTMwoRlvDUh-95lkB_TgeNFEXPvOFHncHIY","y":"w7DCqRJf2bpkRyEwyCiHanuLEdl8aXbh1x2OVGV8ozk","d":"kzGWhlkqv_N1MOYm32vnGVabsfacnKbWKjKBG8w3rRg"}	1798817516833
\.


--
-- Data for Name: stream_history; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.stream_history (stream, step_ms, start_ms, viewers, bitrate) FROM stdin;
st_ocy2hr7dzzqrnnbm	60000	1798817520000	0	144000
st_ocy2hr7dzzqrnnbm	3600000	1798815600000	0	144000
\.


--
-- Data for Name: stream_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.stream_keys (id, stream, name, secret_hash, created_ms) FROM stdin;
key_pnz2er64tl4ndvkh	st_ocy2hr7dzzqrnnbm	camera	2e592400f4a4feb1bf68f567db8e6f8025b55c3a815474137921d67f8e900198	1798817520955
\.


--
-- Data for Name: stream_status; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.stream_status (stream, scope, namespace, live, since_ms, encoder, viewers, peak, peak_ms, bitrate, open_ms, open_viewers, open_bitrate, unrecorded) FROM stdin;
st_ocy2hr7dzzqrnnbm	tn_7cltw75f32smk2ab	demo/cam	1	1798817523454		0	0	0	0	1798817580000	0	0	0
\.


--
-- Data for Name: streams; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.streams (id, scope, namespace, seats, turn_ms, public, created_ms, taken, protected, one_viewer, recorded, rewind, recorded_ms, opens_ms, transcoded, region) FROM stdin;
st_ri4l26m4x7neuwkh	tn_potpw5dlfz76ocxf	closed	0	\N	0	1798817520687	0	0	0	0	0	\N	\N	0	
st_ocy2hr7dzzqrnnbm	tn_7cltw75f32smk2ab	demo/cam	2	3600000	1	1798817520011	2	0	0	0	0	\N	\N	0	
st_sr77l46qthg5c6rp	tn_7cltw75f32smk2ab	demo/frei ü	\N	\N	0	1798817520343	0	1	1	1	1	1798817520343	\N	1	west
st_wl657hqowjg643ju	tn_7cltw75f32smk2ab	demo/cam/nested	\N	\N	0	1798817610970	0	0	0	0	0	\N	1798817614970	0	
\.


--
-- Data for Name: tokens; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.tokens (id, scope, stream, subject, publisher, issued_ms, expires_ms) FROM stdin;
ocy2hr7dzzqrnnbm.p-mvb3ickeklzvfi2y	tn_7cltw75f32smk2ab	st_ocy2hr7dzzqrnnbm		1	1798817521923	1799422321923
ocy2hr7dzzqrnnbm.s2ouskncq3ofml6g	tn_7cltw75f32smk2ab	st_ocy2hr7dzzqrnnbm	anna	0	1798817521996	1798821121996
ocy2hr7dzzqrnnbm.3xdh27tjxh62xwsy	tn_7cltw75f32smk2ab	st_ocy2hr7dzzqrnnbm	bert	0	1798817522076	1798821122076
\.


--
-- Data for Name: usage_checkpoints; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_checkpoints (run, newest_ms, sessions) FROM stdin;
run	1798817522000	1798817522000 5000 70000 90000 "run-1"\n1798817522000 5000 70000 90000 "run-2"\n1798817522000 5000 70000 90000 "run-3"\n
\.


--
-- Data for Name: usage_names; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_names (id, name, expires_ms) FROM stdin;
st_7oezmymjg3pdqrg4	demo/cam/backstage	1799422321448
st_ocy2hr7dzzqrnnbm		\N
tn_7cltw75f32smk2ab		\N
		\N
tn_fxfz5ngjihftq2go		1799422410165
\.


--
-- Data for Name: usage_records; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_records (id, node, scope, ended_ms, duration_ms, token_id, subject, kind, transport, sent_bytes, received_bytes, reason, counted, region) FROM stdin;
1	east-edge1	tn_7cltw75f32smk2ab	1796120100000	900000	t1	anna	viewer	webtransport	281250000	120000	closed_by_peer	\N	east
2	east-edge1	tn_7cltw75f32smk2ab	1796122800000	30500			publisher	quic	1000	1125899906842624		\N	east
\.


--
-- Data for Name: usage_sums; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.usage_sums (grain, start_ms, scope, stream, region, kind, sessions, duration_ms, sent_bytes, received_bytes) FROM stdin;
0	1798815600000	tn_7cltw75f32smk2ab	st_ocy2hr7dzzqrnnbm	east	publisher	0	5000	70000	90000
0	1798815600000	tn_7cltw75f32smk2ab	st_ocy2hr7dzzqrnnbm	east	viewer	0	5000	70000	90000
\.


--
-- Data for Name: waiting; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.waiting (stream, ticket, place, seen_ms, slow) FROM stdin;
st_ocy2hr7dzzqrnnbm	tk_n3n3boqluxgzrgof	2	1798817607315	0
\.


--
-- Data for Name: waiting_blocks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.waiting_blocks (stream, block, waiting) FROM stdin;
st_ocy2hr7dzzqrnnbm	0	1
\.


--
-- Data for Name: webhook_events; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.webhook_events (webhook, seq, id, body) FROM stdin;
wh_h7khlox73rkhqav6	1	msg_OAH6Y4QYSJS66BYAT7KOCKWLBR	{"type":"webhook.test","at":"2027-01-01T15:32:01Z","scope":"tn_7cltw75f32smk2ab"}
wh_h7khlox73rkhqav6	2	msg_CRN5V4IWEMLNR7F3EVEJCVBKHK	{"type":"stream.live","at":"2027-01-01T15:32:03Z","scope":"tn_7cltw75f32smk2ab","status":{"stream":"st_ocy2hr7dzzqrnnbm","namespace":"demo/cam","live":true,"since":"2027-01-01T15:32:03Z","viewers":0,"peak_viewers":0,"bitrate":144000}}
wh_h7khlox73rkhqav6	3	msg_ZQSPE7YSATHCWAW5IJLXJ436NC	{"type":"limit.reached","at":"2027-01-01T15:32:03Z","scope":"tn_7cltw75f32smk2ab","limit":{"name":"max_viewers","max":3,"used":3}}
wh_h7khlox73rkhqav6	4	msg_N6E6FJVX6AVLFJYSYAHTGZXQOS	{"type":"recording.ready","at":"2027-01-01T15:33:29Z","scope":"tn_7cltw75f32smk2ab","recording":{"id":"rc_deleted","broadcast":"tn_7cltw75f32smk2ab/demo/frei ü","run":"deleted","live":false,"first":"2027-01-01T15:33:29Z","last":"2027-01-01T15:33:29Z","bytes":6000000,"stream":"st_sr77l46qthg5c6rp","archive":"one"}}
wh_h7khlox73rkhqav6	5	msg_DOH6GMCCTAME3GGE7NZKZTD6ZJ	{"type":"recording.ready","at":"2027-01-01T15:33:29Z","scope":"tn_7cltw75f32smk2ab","recording":{"id":"rc_kept","broadcast":"tn_7cltw75f32smk2ab/demo/frei ü","run":"kept","live":false,"first":"2027-01-01T15:33:29Z","last":"2027-01-01T15:33:29Z","bytes":6000000,"stream":"st_sr77l46qthg5c6rp","archive":"one"}}
\.


--
-- Data for Name: webhooks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.webhooks (id, scope, name, url, secret, created_ms, queued, settled, sent, dropped, sent_ms, failure, failed_ms) FROM stdin;
wh_h7khlox73rkhqav6	tn_7cltw75f32smk2ab	down	http://127.0.0.1:30105/hook	f26ee555eb98277418ec2f42c4a32a891e0486dc22d71704f8f21edc9356f8be	1798817521682	5	0	0	0	0	connect: connection refused	1798817585469
\.


--
-- Name: goose_db_version_id_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.goose_db_version_id_seq', 24, true);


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
-- Name: recordings recordings_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.recordings
    ADD CONSTRAINT recordings_pkey PRIMARY KEY (id, archive);


--
-- Name: revisions revisions_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.revisions
    ADD CONSTRAINT revisions_pkey PRIMARY KEY (name);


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
-- Name: members_by_id; Type: INDEX; Schema: public; Owner: -
--

CREATE UNIQUE INDEX members_by_id ON public.members USING btree (id) WHERE (removed_ms IS NULL);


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

\unrestrict dPLYrGHNPpDy0tuWEgeJ0bQ44H0crpMcpcQ0rCFL6MmEwEZ1PdVvcCUqwwD807g

