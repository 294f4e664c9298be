#!/bin/sh
# Compiles the sources in FOLDER against a release, and leaves NAME.dll there.
#   compile.sh 17a4cd5 Released Refunds
#   compile.sh 9a96c4de 9a96c4de Reviews
#   compile.sh ed37d79e 0.3 Newsroom
#   compile.sh 2a51feb6 0.4 Helpdesk
#   compile.sh 7c5bdb41 0.5 Travel
#   compile.sh 3e538e05 0.6 Theater
# COORDINATION_RELEASE_CHECKOUT may name a checkout of that commit with a finished Release build, which is then reused.
set -eu
[ $# -eq 3 ] || { echo "usage: compile.sh COMMIT FOLDER NAME" >&2; exit 64; }
commit=$1 name=$3
here=$(cd "$(dirname "$0")/$2" && pwd)
built=${COORDINATION_RELEASE_CHECKOUT-}
release=${built:-$(mktemp -d)}
program="$release/samples/$name"
if [ -n "$built" ]; then
  [ "$(git -C "$built" rev-parse HEAD)" = "$(git -C "$here" rev-parse "$commit")" ] || { echo "$built is not at $commit." >&2; exit 1; }
  mkdir "$program"
  trap 'rm -r "$program"' EXIT
else
  trap 'git -C "$here" worktree remove --force "$release"' EXIT
  git -C "$here" worktree add --quiet --detach "$release" "$commit"
  mkdir "$program"
fi
cp "$here"/*.cs "$program"
cat > "$program/$name.csproj" <<'PROJECT'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <DebugType>none</DebugType>
  </PropertyGroup>
  <ItemGroup>
    <FrameworkReference Include="Microsoft.AspNetCore.App" />
    <PackageReference Include="Microsoft.Agents.AI" />
    <ProjectReference Include="../../src/*/*.csproj" Exclude="../../src/Coordination.Host/*.csproj" />
  </ItemGroup>
  <Target Name="LeaveGeneratorsOut" BeforeTargets="CoreCompile">
    <ItemGroup>
      <Analyzer Remove="@(Analyzer)" />
    </ItemGroup>
  </Target>
</Project>
PROJECT
dotnet build "$program" -c Release -p:RunAnalyzers=false -p:SkipWeb=true ${built:+--no-dependencies}
cp "$release/artifacts/bin/$name/release/$name.dll" "$here"
