#!/usr/bin/env bash
# Stands in for the tool after which its link is named, and refuses any call that it does not know.
# A registry is a folder in REMOTE, and its only valid credential is "NAME-secret".
set -euo pipefail

tool=${0##*/}
call="$tool $*"
version=1.2.3

refuse() {
  echo "$tool: $*" >&2
  exit 1
}

authenticate() { [ "$2" = "$1-secret" ] || refuse "401 Unauthorized"; }

# Whether the job has an identity, and the registry lists it as a trusted publisher.
trusts() { [[ -n ${ACTIONS_ID_TOKEN_REQUEST_URL-} && " ${TRUSTING-} " == *" $1 "* ]]; }

# upload REGISTRY skip|replace|fail FILE...: the second argument says what happens to a file that the registry has.
upload() {
  local file
  mkdir -p "$REMOTE/$1"
  for file in "${@:3}"; do
    [ -f "$file" ] || refuse "$file does not exist"
    [ "${file##*/}" != "${FAILING_UPLOAD-}" ] || refuse "502 Bad Gateway"
    if [ ! -e "$REMOTE/$1/${file##*/}" ] || [ "$2" = replace ]; then
      cp "$file" "$REMOTE/$1"
    elif [ "$2" = fail ]; then
      refuse "409 ${file##*/} exists"
    fi
  done
}

on_duplicate() { if [[ "$call " == *" $1 "* ]]; then echo "$2"; else echo fail; fi; }

# The repository has immutable releases.
github_release() {
  local state=$REMOTE/release-state
  authenticate github "${GH_TOKEN-}"
  [ -n "${GH_REPO-}" ] || refuse "no repository"
  [ "$2" = "v$version" ] || refuse "tag $2 does not exist"
  [ "$1" = create ] || [ -e "$state" ] || refuse "release not found"
  case "$1 ${*:3}" in
    "create "*--notes*)
      [ ! -e "$state" ] || refuse "a second release for $2"
      mkdir "$REMOTE/github"
      if [[ $call == *" --draft "* ]]; then echo draft; else echo published; fi >"$state"
      ;;
    "view --json assets --jq .assets[].name") ls "$REMOTE/github" ;;
    "view --json isDraft --jq .isDraft") if grep -q draft "$state"; then echo true; else echo false; fi ;;
    "edit --draft=false") echo published >"$state" ;;
    "upload "*)
      grep -q draft "$state" || refuse "422 Cannot upload assets to an immutable release"
      if [ "$3" = --clobber ]; then upload github replace "${@:4}"; else upload github fail "${@:3}"; fi
      ;;
    *) refuse "unknown call: $call" ;;
  esac
}

# An image is a file that holds its platform and its content.
docker_image() {
  local name=${*: -1}
  mkdir -p "$HOME/images"
  case $* in
    "login registry.example.org --username publisher --password-stdin") authenticate image "$(cat)" && touch "$HOME/login" ;;
    "build --platform "*" --build-arg ARCHIVE="*" --file "*" --tag "*" .")
      [ -f "$7" ] || refuse "failed to read dockerfile"
      { echo "$3" && tar -xzOf "${5#ARCHIVE=}" coordination/system; } >"$HOME/images/${9##*/}"
      ;;
    "push registry.example.org/"*)
      [ -e "$HOME/login" ] || refuse "401 Unauthorized"
      upload image replace "$HOME/images/${name##*/}"
      ;;
    "buildx imagetools create --tag registry.example.org/"*) (cd "$REMOTE/image" && cat "${6##*/}" "${7##*/}" >"${5##*/}") ;;
    *) refuse "unknown call: $call" ;;
  esac
}

publish_command() {
  local name=coordination
  [[ $1 != win-* ]] || name=coordination.exe
  mkdir -p "$2"
  echo "$1" >"$2/system"
  printf '#!/usr/bin/env bash\nexec coordination "$@"\n' >"$2/$name"
  chmod +x "$2/$name"
}

case $call in
  "dotnet msbuild "*" -getProperty:PackageVersion") echo $version ;;
  "dotnet publish "*" --runtime "*" --self-contained --output "*) publish_command "$6" "$9" ;;
  "dotnet pack --output "*) touch "$3"/Coordination{,.Tool}.$version.nupkg ;;
  "python3 -m pip wheel --no-deps --wheel-dir "*) touch "$6/coordination_agents-$version-py3-none-any.whl" ;;
  "npm ci "* | "npm version "*" $version") ;;
  "npm pkg set repository.type=git repository.url="*) echo "${4#*=}" >>package.json ;;
  "npm pack --pack-destination "*) mkdir package && cp LICENSE package.json package && tar -czf "$3/coordination-agents-$version.tgz" package ;;
  "zip -qr "*) tar -cf "$2" "$3" ;;
  "unzip -q "*.zip) tar -xf "$2" ;;

  "coordination dev --port 0 -- node "*)
    [ -z "${DEV_ERROR-}" ] || { echo "$DEV_ERROR" >&2 && exit 2; }
    # As on Windows.
    printf '%s\r\n' 'Monitor:  http://127.0.0.1:1/' 'API:      http://127.0.0.1:1/api/v1' 'Database: dev.db'
    exec sleep 600
    ;;
  "curl "*" http://127.0.0.1:1/api/v1/agents/greeter/runs?"*) echo "$RUN_RESPONSE" ;;
  "curl "*" http://127.0.0.1:1/") echo "$PAGE_RESPONSE" ;;

  "gh release "*) github_release "${@:2}" ;;
  "docker run --rm --env "*":/scripts:ro --volume "*":/release:ro node:"*"-alpine sh -c apk add "*" && /scripts/smoke-test.sh /release "*)
    export "${4?}"
    echo "In Alpine:"
    "${6%%:*}/smoke-test.sh" "${8%%:*}" "${call##* }"
    ;;
  "docker "*) docker_image "$@" ;;
  "dotnet nuget push "*" --source https://api.nuget.org/v3/index.json --api-key "*)
    authenticate nuget "$7"
    # shellcheck disable=SC2086 # NuGet expands the pattern itself.
    upload nuget "$(on_duplicate --skip-duplicate skip)" $3
    ;;
  "pipx run twine upload --non-interactive "*)
    [ "${TWINE_USERNAME-}" = __token__ ] || refuse "403 Forbidden"
    if [ -n "${TWINE_PASSWORD+set}" ] || ! trusts pypi; then authenticate pypi "${TWINE_PASSWORD-}"; fi
    upload pypi "$(on_duplicate --skip-existing skip)" "${@: -1}"
    ;;
  "npm view "*@*" version") if [ -e "$REMOTE/npm/${2/@/-}.tgz" ]; then echo "${2#*@}"; else refuse E404; fi ;;
  "npm publish ./"*)
    if trusts npm; then
      [[ $(tar -xzOf "$2" package/package.json) == *"git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"* ]] || refuse "422 repository.url"
    else
      authenticate npm "${NODE_AUTH_TOKEN-}"
    fi
    upload npm fail "${@:2}"
    ;;

  # A chart is a file with its versions and its default image.
  "helm package "*" --version "*" --app-version "*" --destination "*)
    [ -f "$2/Chart.yaml" ] || refuse "Chart.yaml file is missing"
    { echo "$4 $6" && grep -E '^(image|  manualUrl):' "$2/values.yaml"; } >"$8/coordination-$4.tgz"
    ;;
  "helm registry login registry.example.org --username publisher --password-stdin") authenticate image "$(cat)" && touch "$HOME/helm" ;;
  "helm push "*" oci://registry.example.org/"*)
    [ -e "$HOME/helm" ] || refuse "401 Unauthorized"
    upload "chart/${3#oci://*/}" replace "$2"
    ;;

  "kind create cluster --wait "*) echo cluster >"$KUBECONFIG" ;;
  "conda create --yes --prefix "*" --override-channels --channel conda-forge micromamba") mkdir -p "$4/bin" && touch "$4/bin/micromamba" ;;
  *) refuse "unknown call: $call" ;;
esac
