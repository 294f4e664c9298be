#!/usr/bin/env bash
# Builds the solution and runs its tests. See ./test.sh --help.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

usage() {
    cat <<'TEXT'
usage: ./test.sh
       ./test.sh --quick [PROJECT]
       ./test.sh --check
       ./test.sh [--all] [--unit | --containers | --native | --both] [--shard I/N] [--full [SUITE] | --full wide SUBJECT]
                 [--unsteady NAME…] [--requirements] [--servers] [--help]

The short run, without an option, takes under ten minutes on two cores. It makes a Debug build, and runs most server-free tests and,
on real RabbitMQ and PostgreSQL, a test of each guarantee in the README. The servers run in containers if a Docker engine
is available. Otherwise they are private processes, whose packages are installed with apt-get if they are missing (root or sudo).

The following options make a Release build with the analyzers and the monitor's page, and check the formatting. They install
ShellCheck and, except for --check and --unit, Chromium, its fonts, PgBouncer, nginx and Python's pika with apt-get if these
are missing. All but --check also install Prometheus. The tests against a real model server, which --all and the suites "wide" and "models" include, use the llama-server in
COORDINATION_LLAMA_SERVER or on the PATH. Without one, micromamba installs it from conda-forge into artifacts/llama (1 GB).
These options also check and test both SDKs. Unless COORDINATION_PYTHON and COORDINATION_PYTHON_LANGGRAPH name interpreters,
micromamba installs the two environments of sdks/python into artifacts/python and artifacts/python-langgraph (600 MB).
Unless COORDINATION_NODE and COORDINATION_NODE_PREVIOUS name programs with npm in their folders, it installs Node.js 26 and 22 into
artifacts/node and artifacts/node-previous (300 MB). Except for --check, it installs Helm and kubectl into artifacts/kubernetes
unless they are on the PATH. They check the manual's links, and all but --check and --unit build the documentation site and read it
in Chromium. Of several shards, the last does that. --unit and the suites "wide", "compose", "models" and "overlap" install zsh and
bsdtar with apt-get, and PowerShell into artifacts/powershell unless COORDINATION_POWERSHELL names it.

  --check         what to run before a commit, in about five minutes: formatting, an incremental build of every project, the
                  tests of the code's structure and of the manual's pages, and every other quick test that needs no server
  --all           every test except the extended suites, in about an hour on two slow cores; the servers are chosen as for the short run
  --containers    --all in containers; fails without a Docker engine
  --native        --all on private server processes, without the tests that need containers
  --both          --all in containers, and on private processes the tests that depend on a server's version or start
  --unit          every test that needs no server and no browser
  --shard I/N     limits the last five to every Nth test project, beginning with the Ith, for parallel CI jobs

  --servers       prints which servers the other options would use, and does nothing else

  --quick [PROJECT]  an incremental Debug build and the server-free tests of the projects with uncommitted changes (if there
                  are none, of those in the last commit), or of PROJECT: Workers, Sagas.Tests, src/Coordination.Host.
                  It runs no analyzer and no format check.

  --full SUITE    one extended suite alone. The largest take more than an hour on two slow cores.
                  Without uncommitted changes, its result is recorded in
                  tests/extended-suites.tsv and docs/reference/guarantees.md:
                    wide        the slow regular tests: most pages of the monitor, packaging, supervision, failover and older releases
                    faults      100,000 messages and 200 random faults
                    matrix      1,000 processes killed around effects and child runs
                    ballots     1,000 hosts killed during ballots
                    budgets     100 spenders, 5,000 model calls and killed workers under shared budgets
                    backends    512 steps on a hidden rate limit, and an outage with restarted workers
                    locks       three minutes of kills and freezes among the holders of locks
                    broker      a broker outage of ten minutes
                    step        a step of five minutes
                    properties  30,000 random histories of runs and ballots, and more cases of the other property tests
                    replay      5,000 random agent programs, suspended and replayed
                    checks      2,000 random programs that may lose state, in three languages, and 3,000 edits of prompts
                    laws        2,000 random histories of requests, failures, erasures and restores
                    simulation  simulated crashes and reordered messages, and every planted bug
                    versions    processes of each release beside the current version
                    day         worker outages, overload and mixed versions
                    compose     the manual's commands that need Docker Compose or minutes
                    overlap     slow variants of regular tests: killed processes, a frozen broker node, the monitor in every theme and width
                    mcp         the MCP conformance suite and the TypeScript client
                    models      a real llama.cpp server with a random-weight model: costs, a full context, killed servers and workers
                    sdks        2,000 random programs in each SDK, killed and frozen gateways and programs, and the gateway's benchmark
                    packages    two builds of one commit, compared
                    kubernetes  the Helm chart on a cluster: upgrades, deleted pods, a broken release and scaling, under load
                    windows     the Windows archive: the crash demo, the SDKs' tutorials, Ctrl+C, crashes, encodings and steps from Linux
                    native      all broker and database tests on native servers
                    newest      the tests that depend on a server's version, on PostgreSQL 18 and RabbitMQ 4.2
                  "wide" takes a SUBJECT, such as Gateway or Monitor.Browser: it then runs only that test project's part,
                  and records nothing. An unknown subject lists the others.
                  "kubernetes" needs Docker, KUBECONFIG and COORDINATION_KUBERNETES_LOAD: see CONTRIBUTING.md.
                  "windows" needs COORDINATION_WINDOWS_LAUNCHER, a command that starts a Windows program: see CONTRIBUTING.md.
                  "newest" installs its servers into artifacts/newest-servers with micromamba, from conda-forge. If
                  COORDINATION_TEST_RABBITMQ and COORDINATION_TEST_POSTGRES name running servers, it uses those instead,
                  omits the tests that start a server, and records nothing. See CONTRIBUTING.md.
  --full          --all and every extended suite: more than six hours
  --unsteady NAME…   checks these tests for flakiness by running them twenty times.
                  One failure fails the run, and so does an unknown name
  --requirements  prints id, number of tests and result of each requirement, from the last run of --all
                  (which is made first if there is none); tests/requirements.md explains the ids

A failed test is rerun once, alone. If it passes, the summary lists it as flaky ("unsteady:"). Property, compatibility and security
tests are rerun only if their server did not respond. More than three flaky tests fail the run, and so does a test program
that crashes, exceeds its time limit or has no test.

A run ends with its 20 slowest test classes. The last line is "N passed, N failed, N skipped";
the exit code is 0 only if nothing failed and nothing was skipped.
Logs and results: artifacts/test-results/. A test program may run COORDINATION_TEST_LIMIT seconds (2400; an extended suite 7200).
COORDINATION_SEED (1 to 999999999) replaces the fixed seeds of the suites that have some. Fault reports: artifacts/fault-reports/.
Prerequisite: the .NET SDK that global.json names.
TEXT
}

trap 'exit 130' INT
say() { printf '%s %s\n' "$(date +%T)" "$*"; }
die() { printf 'test.sh: %s\n' "$*" >&2; exit 2; }

want=auto all=no shard='' project='' only_servers=no requirements=no full=no part='' subject='' unsteady=() with_site=no
short=no
[ $# -gt 0 ] || short=yes
while [ $# -gt 0 ]; do
    case $1 in
    --quick | --check | --unit | --containers | --native | --both)
        [ "$want" = auto ] || [ "--$want" = "$1" ] || die "$1 and --$want exclude each other"
        want=${1#--}
        if [ "$want" = quick ]; then case ${2:-} in '' | -*) ;; *) project=$2; shift ;; esac; fi ;;
    --all) all=yes ;;
    --shard)
        if ! [[ ${2:-} =~ ^([1-9])/([1-9])$ ]] || [ "${BASH_REMATCH[1]}" -gt "${BASH_REMATCH[2]}" ]; then
            die "--shard needs I/N with 1 <= I <= N <= 9, such as 2/4"
        fi
        shard=$2
        shift ;;
    --servers) only_servers=yes ;;
    --full)
        [ $full = no ] || die "--full takes one suite, or none for all"
        full=yes
        case ${2:-} in '' | -*) ;; *) part=$2; shift ;; esac
        if [ "$part" = wide ]; then case ${2:-} in '' | -*) ;; *) subject=$2; shift ;; esac; fi ;;
    --unsteady)
        shift
        [[ $# -gt 0 && " $*" != *" --"* ]] || die "--unsteady needs the names of tests, and must be the last option"
        unsteady=("$@")
        break ;;
    --requirements) requirements=yes ;;
    --help | -h) usage; exit 0 ;;
    *) usage >&2; die "unknown argument: $1" ;;
    esac
    shift
done
[[ -z $part || $(usage) = *"                    $part  "* ]] || die "there is no extended suite \"$part\": ./test.sh --help lists them"
[ $full = no ] || [ ${#unsteady[@]} = 0 ] || die "--full and --unsteady exclude each other"
if [ -n "$shard" ] && [[ $want = quick || $want = check || $full = yes || $requirements = yes || ${#unsteady[@]} != 0 ]]; then
    die "--shard goes only with --all, --containers, --native, --both and --unit"
fi
case $want in unit | quick | check)
    [ $all = no ] || die "--all and --$want exclude each other"
    [ $full = no ] || die "--full and --$want exclude each other"
    [ $requirements = no ] || die "--requirements and --$want exclude each other"
    [ $only_servers = no ] || die "--$want uses no servers"
    [ ${#unsteady[@]} = 0 ] || die "--unsteady and --$want exclude each other" ;;
esac

if [ -n "${COORDINATION_SEED:-}" ]; then
    [[ $COORDINATION_SEED =~ ^[1-9][0-9]{0,8}$ ]] || die "COORDINATION_SEED is \"$COORDINATION_SEED\": expected a number from 1 to 999999999"
    export COORDINATION_FAULTS_SEED=$COORDINATION_SEED SIMULATION_FIRST=$COORDINATION_SEED
fi

results=$PWD/artifacts/test-results
run=$PWD/artifacts/bin/Coordination.TestRun/release/Coordination.TestRun
templates=$PWD/src/Coordination.Host/Projects/Templates
python=${COORDINATION_PYTHON:-$PWD/artifacts/python/bin/python}
python_langgraph=${COORDINATION_PYTHON_LANGGRAPH:-$PWD/artifacts/python-langgraph/bin/python}
sdk_node=${COORDINATION_NODE:-$PWD/artifacts/node/bin/node}
# The tests of the SDKs and the samples start the command dozens of times, and this copy has the assemblies that were compiled ahead of time.
sdk_tool=$PWD/artifacts/bin/Coordination.Gateway.Tests/release/coordination
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# MSBuild's own processes end with this script.
export MSBUILDDISABLENODEREUSE=1
# Some CI images turn the compiler server off. The compiler and its analyzers would then start again for each of 60 projects.
export UseSharedCompilation=true
# Programs that live for seconds earn back neither what the runtime learns about their code, nor small heaps, nor a second view of each compiled method, nor a
# second compilation of what is called 30 times: 0x2710 are 10,000.
export DOTNET_TieredPGO=0 DOTNET_GCgen0size=0x4000000 DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=0x2710
# A thread that spins while it waits for work takes the processor of another program.
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

# Only an engine knows the server's version: a client alone prints any other format. An engine that hangs does not count.
docker_answers() {
    local limit=() version
    ! command -v timeout >/dev/null || limit=(timeout 10)
    version=$(${limit[@]+"${limit[@]}"} docker version --format '{{.Server.Version}}' 2>/dev/null) && [[ $version == [0-9]* ]]
}
has_rabbitmq() { [ -x /usr/lib/rabbitmq/bin/rabbitmq-server ] || [ -x /opt/rabbitmq/sbin/rabbitmq-server ]; }
has_postgresql() { command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null; }

has_node() { node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null && command -v npm >/dev/null; }
has_chromium() { [ -x "${COORDINATION_CHROMIUM:-$(command -v chromium-headless-shell || command -v chromium || echo none)}" ]; }

# The page of the monitor is built by Node and tested in a browser.
install_node() {
    has_node && return 0
    install_sdk_node COORDINATION_NODE node 26
    PATH=$(dirname "$sdk_node"):$PATH
    has_node || die "the monitor's page needs Node.js 26 or later with npm: https://nodejs.org"
}

install_browser() {
    # Only a minimal Debian or Ubuntu has a browser without fonts.
    if has_chromium && { [ -d /usr/share/fonts/truetype/dejavu ] || ! command -v apt-get >/dev/null; }; then return 0; fi
    local browser=chromium
    # Without a window: less to install, and a tenth less work.
    if [ -n "$(apt-cache policy chromium-headless-shell 2>/dev/null)" ]; then browser=chromium-headless-shell; fi
    install_packages "install Chromium and name it in COORDINATION_CHROMIUM" $browser fonts-dejavu-core fonts-liberation
    has_chromium || die "$browser is installed, but ${COORDINATION_CHROMIUM:-no program of that name} is not there"
}

# One of the manual's agents is in Python.
install_pika() {
    /usr/bin/python3 -c 'import pika' 2>/dev/null || install_packages "install Python 3 with pika" python3 python3-pika
}

# The tests of the command line start a private connection pooler.
install_nginx() {
    command -v nginx >/dev/null || [ -x /usr/sbin/nginx ] || install_packages "install nginx" nginx-light
}

install_pgbouncer() {
    command -v pgbouncer >/dev/null || [ -x /usr/sbin/pgbouncer ] || install_packages "install PgBouncer" pgbouncer
}

# Debian 12 has promtool in the server's package, and later versions in a package of its own.
test_alerts() {
    local packages=(prometheus)
    if ! command -v promtool >/dev/null || ! command -v prometheus >/dev/null; then
        if [[ $(apt-cache show promtool 2>/dev/null) = *Version:* ]]; then packages+=(promtool); fi
        install_packages "install Prometheus with its promtool" "${packages[@]}"
    fi
    step prometheus promtool check config deploy/prometheus/prometheus.yml
    step alerts promtool test rules deploy/prometheus/alerts.test.yml
}

install_native_servers() {
    local missing=()
    has_rabbitmq || missing+=(rabbitmq-server)
    has_postgresql || missing+=(postgresql)
    [ ${#missing[@]} -gt 0 ] || return 0
    install_packages "install it, or start a Docker engine" "${missing[@]}"
    has_rabbitmq && has_postgresql || die "${missing[*]} installed, but the server programs are not where they are looked for"
}

install_newest_servers() {
    local prefix=$PWD/artifacts/newest-servers
    [ -x "$prefix/bin/initdb" ] && [ -x "$prefix/bin/rabbitmq-server" ] && return 0
    command -v micromamba >/dev/null || die "the suite \"newest\" installs its servers with micromamba: https://mamba.readthedocs.io"
    step newest micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge postgresql=18 rabbitmq-server=4.2
}

install_model_server() {
    local prefix=$PWD/artifacts/llama
    if [ -n "${COORDINATION_LLAMA_SERVER:-}" ] || command -v llama-server >/dev/null; then return 0; fi
    export COORDINATION_LLAMA_SERVER=$prefix/bin/llama-server
    [ ! -x "$COORDINATION_LLAMA_SERVER" ] || return 0
    command -v micromamba >/dev/null ||
        die "no llama-server here: name llama.cpp's server in COORDINATION_LLAMA_SERVER, or install micromamba, https://mamba.readthedocs.io"
    step llama micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge 'llama.cpp=9222=cpu*'
}

# The tutorials are also typed into zsh and PowerShell, and pack.sh also runs with the tar of macOS.
install_shells() {
    local prefix=$PWD/artifacts/powershell missing=()
    command -v zsh >/dev/null || missing+=(zsh)
    command -v bsdtar >/dev/null || missing+=(libarchive-tools)
    [ ${#missing[@]} = 0 ] || install_packages "install zsh and bsdtar" "${missing[@]}"
    if [ -n "${COORDINATION_POWERSHELL:-}" ] || [ -x "$prefix/pwsh" ]; then return 0; fi
    step powershell dotnet tool install PowerShell --version 7.6.10 --tool-path "$prefix"
}

install_helm() {
    local prefix=$PWD/artifacts/kubernetes
    export PATH=$PATH:$prefix/bin
    if command -v helm >/dev/null && command -v kubectl >/dev/null; then return 0; fi
    command -v micromamba >/dev/null || die "install Helm and kubectl, or micromamba, https://mamba.readthedocs.io"
    step helm micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge kubernetes-helm=4 kubernetes-client=1.34
}

# install_python <variable that names a Python instead> <suffix of the environment>
install_python() {
    local prefix=$PWD/artifacts/python$2 wanted=sdks/python/environment$2.yml
    if [ -n "${!1:-}" ] || cmp -s "$wanted" "$prefix/environment.yml"; then return 0; fi
    command -v micromamba >/dev/null ||
        die "name a Python with the packages of $wanted in $1, or install micromamba, https://mamba.readthedocs.io"
    step "python$2" micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge --file "$wanted"
    cp "$wanted" "$prefix/environment.yml"
}

# install_sdk_node <variable that names a Node.js instead> <folder in artifacts> <major version>
install_sdk_node() {
    local prefix=$PWD/artifacts/$2
    if [ -n "${!1:-}" ] || [[ $("$prefix/bin/node" --version 2>/dev/null) = "v$3".* ]]; then return 0; fi
    command -v micromamba >/dev/null || die "name Node.js $3 in $1, or install micromamba, https://mamba.readthedocs.io"
    step "$2" micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge "nodejs=$3"
}

# Prints the kind of servers for the extended suites.
servers_of_suites() {
    local rabbitmq=${COORDINATION_TEST_RABBITMQ:+set} postgres=${COORDINATION_TEST_POSTGRES:+set}
    if [ "$part" != newest ]; then
        echo "$first"
    elif [ "$rabbitmq" != "$postgres" ]; then
        die "to use running servers, set both COORDINATION_TEST_RABBITMQ and COORDINATION_TEST_POSTGRES"
    elif [ -n "$rabbitmq" ]; then
        echo running
    else
        echo newest
    fi
}

# install_packages <what else helps> <package…>
install_packages() {
    local otherwise=$1 missing=("${@:2}") as_root=()
    command -v apt-get >/dev/null || die "no ${missing[*]} here, and no apt-get to install it: $otherwise"
    if [ "$(id -u)" != 0 ]; then
        command -v sudo >/dev/null || die "installing ${missing[*]} needs root or sudo; without them $otherwise"
        as_root=(sudo)
    fi
    mkdir -p "$results"
    say "installing ${missing[*]} with apt-get; Ctrl-C lets dpkg finish first (log: artifacts/test-results/apt.log)"
    ${as_root[@]+"${as_root[@]}"} tests/apt-install.sh "${missing[@]}" >"$results/apt.log" 2>&1 </dev/null || {
        [ $? != 130 ] || exit 130
        tail -15 "$results/apt.log" >&2
        die "apt-get could not install ${missing[*]}"
    }
}

# step <log> <command…>
step() {
    local log=$1.log begun=$SECONDS
    shift
    "$@" >"$results/$log" 2>&1 </dev/null 3>&- || {
        { grep -E ': error |^Error ' "$results/$log" || tail -30 "$results/$log"; } | sed 's| \[.*\]$||' | awk '!seen[$0]++ && ++lines <= 40' >&2
        [ "$log" != format.log ] || say "dotnet csharpier format . fixes this"
        die "$* failed (whole output: artifacts/test-results/$log)"
    }
    grep 'Not checked for known vulnerabilities' "$results/$log" || true
    say "$*: $((SECONDS - begun)) s"
}

check_format() {
    step tools dotnet tool restore
    step format dotnet csharpier check .
    step scripts shellcheck pack.sh release.sh bench/run.sh bench/embedded.sh tests/apt-install.sh tests/Coordination.Stored.Maker/make.sh \
        site/build.sh .github/scripts/*.sh tests/Coordination.Testing.Tests/{Workflows,Systems}/*.sh
    check_python
    check_typescript
    if is_last_shard; then check_site; fi
}
check_python() (
    install_python COORDINATION_PYTHON ''
    install_python COORDINATION_PYTHON_LANGGRAPH -langgraph
    cd sdks/python
    step python-format "$python" -m ruff format --check
    step python-lint "$python" -m ruff check
    step python-types "$python" -m mypy
    step langgraph-types "$python" -m mypy --python-executable "$python_langgraph" --follow-imports=silent src/coordination/*langgraph*.py
    step template-format "$python" -m ruff format --check --no-cache --config pyproject.toml "$templates"/python*
    step template-lint "$python" -m ruff check --no-cache --config pyproject.toml "$templates"/python*
    step template-types env MYPYPATH=src "$python" -m mypy "$templates/python"
    step template-types env MYPYPATH=src "$python" -m mypy "$templates/python-openai-agents"
    step template-types env MYPYPATH=src "$python" -m mypy --python-executable "$python_langgraph" "$templates"/python-langgraph/*.py
    local more=(../../samples/Trip ../../tests/Coordination.Gateway.Tests/programs/python/parity ../../bench/Coordination.Bench/Peers/others/agents.py
        ../../tests/Coordination.Gateway.Tests/programs/python/{researcher,stateful}.py ../../tests/Coordination.Packages.Tests/Kubernetes/programs
        ../../tests/Coordination.Gateway.Tests/programs/python/builds ../../tests/Coordination.Testing.Tests/Systems/programs
        ../../tests/Coordination.Telemetry.Tests/Incidents ../../bench/Coordination.Bench/Workloads/programs)
    step trip-format "$python" -m ruff format --check --no-cache --config pyproject.toml "${more[@]}"
    step trip-lint "$python" -m ruff check --no-cache --config pyproject.toml --extend-ignore D1 "${more[@]}"
    step trip-types env MYPYPATH=src "$python" -m mypy ../../samples/Trip
    step bench-types env MYPYPATH=src "$python" -m mypy ../../bench/Coordination.Bench/{Peers/others/agents.py,Workloads/programs}
    # The programs of releases are never edited, so only their types are checked.
    for program in ../../tests/Coordination.Compatibility.Tests/Programs/*/python; do
        step released-python-types env MYPYPATH=src "$python" -m mypy "$program"
    done
)
check_typescript() (
    local programs=$PWD/tests/Coordination.Gateway.Tests/programs/typescript peers=$PWD/bench/Coordination.Bench/Peers/others
    local workloads=$PWD/bench/Coordination.Bench/Workloads/programs systems=$PWD/tests/Coordination.Testing.Tests/Systems/programs
    install_sdk_node COORDINATION_NODE node 26
    install_sdk_node COORDINATION_NODE_PREVIOUS node-previous 22
    PATH=$(dirname "$sdk_node"):$PATH
    cd sdks/typescript
    step typescript-packages npm ci --no-audit --no-fund
    step typescript-build npm run build
    step typescript-types npm run check
    step typescript-lint npm run lint
    step programs-types node_modules/.bin/tsc --project "$programs"
    step bench-typescript-types node_modules/.bin/tsc --project "$workloads"
    step programs-lint node_modules/.bin/oxlint --deny-warnings --config .oxlintrc.json "$programs" "$templates"/typescript* \
        "$peers/agents.mjs" "$workloads" "$systems"
    step programs-format node_modules/.bin/prettier --check --config .prettierrc.json "$programs" "$templates"/typescript* "$workloads" "$systems"
    step released-typescript-types node_modules/.bin/tsc --project ../../tests/Coordination.Compatibility.Tests/Programs
    cd ../../samples/Refunds
    step refunds-packages npm ci --no-audit --no-fund
    step refunds-types npm run check
    step refunds-lint npm run lint
)
is_last_shard() { [ "${shard%/*}" = "${shard#*/}" ]; }
check_site() (
    PATH=$(dirname "$sdk_node"):$PATH
    export COORDINATION_NODE=$sdk_node COORDINATION_PYTHON=$python
    step site-links site/build.sh --links
    step site-types npm --prefix site run check
    step site-lint npm --prefix site run lint
    cd sdks/python
    step site-python-format "$python" -m ruff format --check --no-cache --config pyproject.toml ../../site/api
    step site-python-lint "$python" -m ruff check --no-cache --config pyproject.toml ../../site/api
    step site-python-types "$python" -m mypy ../../site/api/python.py
)
compile() {
    step restore dotnet restore Coordination.sln --locked-mode -p:AheadOfTime=true
    step build dotnet build Coordination.sln -c Release --no-restore -p:AheadOfTime=true
    [ -e artifacts/bin/Coordination.Faults.Node/ahead/done ] || return 0
    step ahead compile_command
    share_compiled Coordination.Faults.Node
    share_compiled Coordination.Host
}

# Tests start the command hundreds of times. Its assemblies that the fault suites lack are compiled ahead of time too, which saves a third of each start.
compile_command() (
    { read -r compiler; read -r runtime; read -r web; } <artifacts/bin/Coordination.Faults.Node/ahead/done
    cd artifacts/bin/Coordination.Host
    rm -rf ahead
    mkdir ahead
    for built in release/{Coordination.*,coordination,System.CommandLine,Spectre.*,ModelContextProtocol.Core}.dll; do
        [ -e "../Coordination.Faults.Node/ahead/${built##*/}" ] || cp "$built" ahead
    done
    "$compiler" ahead/*.dll -r "$runtime*.dll" -r "$web*.dll" -r 'release/*.dll' --single-file-compilation --out-near-input -O --targetos linux || return
    for made in ahead/*.ni.dll; do mv "$made" "${made%.ni.dll}.dll"; done
)

# What was compiled ahead of time for one project spares the other tests, and the programs that they start, the same work. What is packed, and the tests
# of packages, contracts and compatibility, keep the product's own assemblies as users get them. The next build puts all assemblies back.
share_compiled() {
    local origin=artifacts/bin/$1 compiled name other project
    for compiled in "$origin"/ahead/*.dll; do
        name=${compiled##*/}
        for other in artifacts/bin/*/release/"$name"; do
            project=${other#artifacts/bin/}
            project=${project%%/*}
            [ "$project" != "$1" ] || continue
            if [[ $name = [Cc]oordination.* && (-d src/$project || $project =~ \.(Packages|Compatibility|Contracts)\.Tests$) ]]; then continue; fi
            if [ -e "$other" ] && cmp -s "$other" "$origin/release/$name"; then ln -f "$compiled" "$other"; fi
        done
    done
}
lint_page() { step page-lint npm --prefix src/Coordination.Monitor/web run lint; }
test_page() { step page npm --prefix src/Coordination.Monitor/web test; }

has_wide_tests() { [[ $full$part =~ ^yes(wide)?$ ]]; }
test_python() (
    cd sdks/python
    export COORDINATION_BIN=$sdk_tool
    if ! has_wide_tests; then
        step python-tests "$python" -m pytest -m 'not wide'
        return
    fi
    step python-tests "$python" -m pytest
    step langgraph-tests "$python_langgraph" -m pytest tests/adapters/test_langgraph.py
)
test_typescript() (
    PATH=$(dirname "$sdk_node"):$PATH
    export COORDINATION_BIN=$sdk_tool
    local projects=(--project regular)
    if has_wide_tests; then projects+=(--project wide); fi
    step typescript-tests npm --prefix sdks/typescript test -- "${projects[@]}"
)

test_site() (
    if [ $with_site = no ] || ! is_last_shard; then return 0; fi
    PATH=$(dirname "$sdk_node"):$PATH
    export COORDINATION_NODE=$sdk_node COORDINATION_PYTHON=$python
    step site site/build.sh --no-compile
    step site-tests npm --prefix site test
)

test_javascript() { lint_page; test_page; test_typescript; test_site; }
test_only_page() { lint_page; test_page; }

# A pipeline keeps both commands in the foreground, so that Ctrl-C ends both.
side_by_side() { { "$1" >&3 | "$2"; } 3>&1; }

need_dotnet() {
    command -v dotnet >/dev/null || die "no dotnet here. Install the .NET 11 SDK: https://dotnet.microsoft.com/download"
    dotnet --version >/dev/null 2>&1 || { dotnet --version || true; die "the .NET SDK that global.json names is not installed"; }
    mkdir -p "$results"
}

# build [what to install while the compiler runs]
build() {
    local install=${1:-true}
    install_and_check() { "$install"; check_format; }
    install_node
    command -v shellcheck >/dev/null || install_packages "install ShellCheck" shellcheck
    say "building"
    side_by_side install_and_check compile
    # The Release build has installed what the page needs, and checked its types.
    # One subject of a suite is run to check a change quickly, so the tests of the SDKs and the page are left to --all.
    [ -z "$subject" ] || return 0
    case $shard in
    '' | 1/*) side_by_side test_python test_javascript ;;
    *) side_by_side test_site test_only_page ;;
    esac
}

# Sets first, and second where two kinds of servers are wanted and had.
choose_servers() {
    first=$want second=
    case $want in
    auto | both)
        if docker_answers; then
            first=containers
            [ "$want" = auto ] || second=native
        else
            first=native
            [ "$want" = auto ] || say "no Docker engine answers: native servers only"
        fi ;;
    containers) docker_answers || die "no Docker engine answers, which --containers needs: start one, or run ./test.sh --native." ;;
    esac
}

prepare_servers() {
    # The tests talk to the engine of the client's context (Docker Desktop, rootless Docker) too.
    if [ "$first" = containers ] && [ -z "${DOCKER_HOST:-}" ]; then
        DOCKER_HOST=$(docker context inspect --format '{{.Endpoints.docker.Host}}' 2>/dev/null) || true
        case $DOCKER_HOST in unix:///var/run/docker.sock) ;; unix://*) export DOCKER_HOST ;; esac
    fi
    suite_servers=$(servers_of_suites)
    if [ "$suite_servers" = newest ] || [ "$full$part" = yes ]; then install_newest_servers; fi
    if [ "$part" = newest ] && [ $all = no ]; then return; fi
    if [ "$first" = native ] || [ "$second" = native ] || [ "$part" = native ] || [ "$full$part" = yes ]; then install_native_servers; fi
    say "servers: $first${second:+ and $second}"
}

if [ $only_servers = yes ]; then
    choose_servers
    if [ "$part" = newest ]; then servers_of_suites; else echo "$first${second:+ $second}"; fi
    exit
fi
need_dotnet
if [ $short = yes ] || [ "$want" = quick ] || [ "$want" = check ]; then
    # Otherwise each commit changes the version of every assembly, and all of them are compiled again.
    export CountCommits=false EnableSourceControlManagerQueries=false
fi
if [ $short = yes ]; then
    choose_servers
    prepare_servers
    say "building"
    step restore dotnet restore tests/short.slnf --locked-mode
    step build dotnet build tests/short.slnf --no-restore -p:SkipWeb=true
    exec artifacts/bin/Coordination.TestRun/debug/Coordination.TestRun short "$first"
fi
if [ "$want" = quick ]; then
    step runner dotnet build tests/Coordination.TestRun
    exec artifacts/bin/Coordination.TestRun/debug/Coordination.TestRun quick ${project:+"$project"}
fi
if [ "$want" = check ]; then
    build
    exec "$run" check
fi
if [ "$want" = unit ]; then
    install_helm
    install_shells
    test_alerts
    build
    exec "$run" unit ${shard:+--shard "$shard"}
fi
if [ $requirements = yes ] && [ -x "$run" ] && [ -e "$results/full/commit" ] && [ "$want" = auto ] && [ $full = no ]; then
    say "results of $(date -r "$results/full/commit" '+%F %T'), commit $(cat "$results/full/commit")"
    exec "$run" requirements
fi

install_tools() {
    prepare_servers
    if [ $all = yes ] || [ -z "$part" ] || [ "$part" = models ] || [ "$part" = wide ]; then install_model_server; fi
    if [[ $full$part =~ ^yes(wide|compose|models|overlap)?$ || ${#unsteady[@]} != 0 ]]; then install_shells; fi
    install_browser
    install_pika
    install_pgbouncer
    install_nginx
    install_helm
}
install_tools_and_test_alerts() { install_tools; test_alerts; }

choose_servers
servers_of_suites >/dev/null
if [[ ${#unsteady[@]} = 0 && ($all = yes || -z $part) ]]; then with_site=yes; fi
build install_tools_and_test_alerts
# The installation ran in another shell, so this call only sets its variables.
install_tools >/dev/null
if [ ${#unsteady[@]} -gt 0 ]; then exec "$run" unsteady "$first" "${unsteady[@]}"; fi
code=0
if [ $all = yes ] || [ -z "$part" ]; then
    # shellcheck disable=SC2086
    COORDINATION_BIN=$sdk_tool "$run" ordinary "$first" $second ${shard:+--shard "$shard"} || code=$?
    # The runner could not begin, and has said why.
    [ $code != 2 ] || exit 2
    [ -n "$shard" ] || git rev-parse HEAD >"$results/full/commit" 2>/dev/null || true
fi
if [ $full = yes ]; then
    # The other suites start the command as users get it.
    [ "$part" != wide ] || export COORDINATION_BIN=$sdk_tool
    "$run" full "$suite_servers" ${part:+"$part"} ${subject:+"$subject"} || code=$?
fi
if [ $requirements = yes ]; then "$run" requirements || true; fi
exit $code
