# What "make release" packs, with goreleaser. Files that it needs besides the programs are made by main.go, in .release.
version: 2
project_name: moqmesh

# A commit without a tag gets a version after the last one's and before the next.
snapshot:
  version_template: '{{ incpatch .Version }}-{{ replace (replace .CommitDate "-" "") ":" "" }}.{{ .ShortCommit }}'

before:
  hooks:
    - go run ./build/release .release v{{ .Version }}

builds:
  - &program
    id: moqmesh-relay
    main: ./cmd/moqmesh-relay
    binary: moqmesh-relay
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64]
    env: [CGO_ENABLED=0]
    ldflags: ["-s -w -X github.com/moqmesh/moqmesh/internal/build.version=v{{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"
  - { <<: *program, id: moqmesh-control, main: ./cmd/moqmesh-control, binary: moqmesh-control }
  - { <<: *program, id: moqmesh-meter, main: ./cmd/moqmesh-meter, binary: moqmesh-meter }
  - { <<: *program, id: moqmesh-ingest, main: ./cmd/moqmesh-ingest, binary: moqmesh-ingest }
  - { <<: *program, id: moqmesh-archive, main: ./cmd/moqmesh-archive, binary: moqmesh-archive }
  - { <<: *program, id: moqmesh-hls, main: ./cmd/moqmesh-hls, binary: moqmesh-hls }
  - { <<: *program, id: moqmesh-transcode, main: ./cmd/moqmesh-transcode, binary: moqmesh-transcode }
  - <<: *program
    id: moqmesh
    main: ./cmd/moqmesh
    binary: moqmesh
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64, windows_amd64, windows_arm64]

archives:
  - name_template: "moqmesh_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    formats: [tar.gz]
    format_overrides: [{ goos: windows, formats: [zip] }]
    wrap_in_directory: true
    allow_different_binary_count: true # Windows has moqmesh alone
    builds_info: &info { owner: root, group: root, mtime: "{{ .CommitDate }}" }
    files:
      - { src: README.md, info: *info }
      - { src: CHANGELOG.md, info: *info }
      - { src: SECURITY.md, info: *info }
      - { src: docs/*/*, info: *info }
      - { src: configs/*.toml, info: *info }
      - { src: configs/fleet/*, info: *info }
      - { src: deploy/compose.yaml, info: *info }
      - { src: deploy/helm/**/*, info: *info }
      - { src: deploy/systemd/*, info: *info }
      - { src: deploy/prometheus/alerts.yaml, info: *info }
      - { src: deploy/grafana/*, info: *info }
      - { src: .release/licenses.txt, dst: ., strip_parent: true, info: *info }
      - { src: .release/man/*, dst: man, strip_parent: true, info: *info }
      - { src: .release/completions/bash/*, dst: completions/bash, strip_parent: true, info: *info }
      - { src: .release/completions/zsh/*, dst: completions/zsh, strip_parent: true, info: *info }
      - { src: .release/completions/fish/*, dst: completions/fish, strip_parent: true, info: *info }

nfpms:
  - package_name: moqmesh
    file_name_template: "{{ .ConventionalFileName }}"
    formats: [deb, rpm]
    vendor: moqmesh
    maintainer: moqmesh <moqmesh@users.noreply.github.com>
    homepage: https://github.com/moqmesh/moqmesh
    description: |-
      relay for live media over QUIC
      Publishers send a broadcast once; any number of viewers watch it in under
      a second, in browsers too. Has the relay, the control API of a fleet,
      the agent beside each relay, the ingest for encoders, the archive,
      the HLS server, the transcoder, and the tool.
    suggests: [ffmpeg] # only the transcoder uses it
    license: Apache-2.0
    section: net
    priority: optional
    umask: 0o022
    mtime: "{{ .CommitDate }}"
    scripts:
      postinstall: build/release/scripts/postinstall
      preremove: build/release/scripts/preremove
      postremove: build/release/scripts/postremove
    rpm: { group: Applications/Internet, buildhost: moqmesh }
    # In /etc/moqmesh there is nothing of the package but the folder.
    contents:
      - { dst: /etc/moqmesh, type: dir, file_info: { mode: 0o755 } }
      - { src: deploy/systemd/*.service, dst: /usr/lib/systemd/system/ }
      - { src: deploy/systemd/sysusers.conf, dst: /usr/lib/sysusers.d/moqmesh.conf }
      - { src: deploy/systemd/sysctl.conf, dst: /usr/lib/sysctl.d/60-moqmesh.conf }
      - { src: .release/man/*, dst: /usr/share/man/man1/ }
      - { src: .release/completions/bash/*, dst: /usr/share/bash-completion/completions/ }
      - { src: .release/completions/zsh/*, dst: /usr/share/zsh/vendor-completions/, packager: deb }
      - { src: .release/completions/zsh/*, dst: /usr/share/zsh/site-functions/, packager: rpm }
      - { src: .release/completions/fish/*, dst: /usr/share/fish/vendor_completions.d/ }
      - { src: .release/licenses.txt, dst: /usr/share/doc/moqmesh/copyright }
      - { src: README.md, dst: /usr/share/doc/moqmesh/ }
      - { src: CHANGELOG.md, dst: /usr/share/doc/moqmesh/ }
      - { src: SECURITY.md, dst: /usr/share/doc/moqmesh/ }
      - { src: docs, dst: /usr/share/doc/moqmesh/docs, type: tree }
      - { src: configs, dst: /usr/share/moqmesh/examples, type: tree } # small systems leave out /usr/share/doc
      - { src: ../../moqmesh/examples, dst: /usr/share/doc/moqmesh/examples, type: symlink }
      - { src: ../../moqmesh/examples, dst: /usr/share/doc/moqmesh/configs, type: symlink } # for links in the documents
      - { src: deploy/prometheus/alerts.yaml, dst: /usr/share/doc/moqmesh/deploy/prometheus/ }
      - { src: deploy/grafana/*, dst: /usr/share/doc/moqmesh/deploy/grafana/ }

sboms:
  - artifacts: any
    cmd: cp
    args: [../.release/sbom.cdx.json, "$document"]
    documents: ["moqmesh_{{ .Version }}_sbom.cdx.json"]

checksum:
  name_template: SHA256SUMS

changelog:
  disable: true
release:
  disable: true
