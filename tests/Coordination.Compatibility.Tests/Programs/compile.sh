#!/bin/sh
# Compiles the sources in FOLDER against a release, and leaves NAME.dll there.
#   compile.sh 17a4cd5 Released Refunds
#   compile.sh 9a96c4de 9a96c4de Reviews
set -eu
[ $# -eq 3 ] || { echo "usage: compile.sh COMMIT FOLDER NAME" >&2; exit 64; }
commit=$1 name=$3
here=$(cd "$(dirname "$0")/$2" && pwd)
release=$(mktemp -d)
trap 'git -C "$here" worktree remove --force "$release"' EXIT
git -C "$here" worktree add --quiet --detach "$release" "$commit"
program="$release/samples/$name"
mkdir "$program"
cp "$here"/*.cs "$program"
cat > "$program/$name.csproj" <<'PROJECT'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <DebugType>none</DebugType>
  </PropertyGroup>
  <ItemGroup>
    <FrameworkReference Include="Microsoft.AspNetCore.App" />
    <PackageReference Include="Microsoft.Agents.AI" />
    <ProjectReference Include="../../src/Coordination.AgentFramework/Coordination.AgentFramework.csproj" />
    <ProjectReference Include="../../src/Coordination.Monitor/Coordination.Monitor.csproj" />
  </ItemGroup>
  <Target Name="LeaveGeneratorsOut" BeforeTargets="CoreCompile">
    <ItemGroup>
      <Analyzer Remove="@(Analyzer)" />
    </ItemGroup>
  </Target>
</Project>
PROJECT
dotnet build "$program" -c Release -p:RunAnalyzers=false -p:SkipWeb=true
cp "$release/artifacts/bin/$name/release/$name.dll" "$here"
