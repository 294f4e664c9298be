using Coordination.Compatibility.Tests.Rooms;

namespace Coordination.Compatibility.Tests.Releasing;

/// <summary>Runs <c>release.sh</c> in a small repository, where stubs replace the programs that build.</summary>
[Trait("tier", "wide")]
public sealed class The_release_script : IDisposable
{
    private const string Variables = """
        export GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME=test GIT_AUTHOR_EMAIL=test@example.org PATH="$PWD/stubs:$PATH"
        export GIT_COMMITTER_NAME=test GIT_COMMITTER_EMAIL=test@example.org GIT_COMMITTER_DATE=2027-01-15T12:00:00Z
        tests=tests/Coordination.Compatibility.Tests api=src/Shop/PublicAPI/PublicAPI releases=tests/Coordination.Faults/Versions/Releases.cs
        """;

    private const string Repository = """
        write() { mkdir -p "$(dirname "$1")"; printf '%s\n' "${@:2}" >"$1"; }
        git init -q && git commit -qm previous --allow-empty && cp "$0/release.sh" "$0/test.sh" .
        write Directory.Build.props '<BaseVersion>0.9</BaseVersion>' "<PreviousRelease>$(git rev-parse HEAD)</PreviousRelease>"
        write CHANGELOG.md '## 0.9.N (unreleased)'
        write src/Shop/packages.lock.json '"Coordination.Client": "[0.9.0, )"' '"Other": "[0.9.0, )"'
        write sdks/python/src/coordination/_version.py '__version__ = "0.9.0"'
        write deploy/Chart.yaml 'version: 0.9.0'
        write sdks/typescript/package.json '"name": "coordination-agents",' '"version": "0.9.0",'
        write sdks/typescript/package-lock.json "$(cat sdks/typescript/package.json)" '"node_modules/other": {' '"version": "0.9.0",'
        write $api.Shipped.txt '#nullable enable' Shop.Cart
        write $api.Shipped.Kept.txt '#nullable enable' 'Shop.Old<T>'
        write $api.Unshipped.txt '#nullable enable' Shop.Older 'static Shop.Old<T>.Add() -> void'
        write $releases "$(cat "$0/$releases")"
        write $tests/Programs/0.9/Program.cs 'namespace Shop;'
        write $tests/Names/Settings.cs 'public sealed class Settings' 'Released.ShouldStand'
        for stub in stubs/dotnet stubs/docker $tests/Programs/compile.sh tests/Coordination.Stored.Maker/make.sh; do
          write $stub '#!/bin/sh' 'echo "${0##*/} $*"' && chmod +x $stub
        done
        git add . && git commit -qm work
        results=tests/extended-suites.tsv
        record() {
          ./test.sh --help | awk -v OFS='\t' -v tested=$tested -v locks="$1\t$2" '/^                    [a-z]/ { print $1, ($1 == "locks" ? locks : "passed\t" tested) }' >$results
        }
        tested=$(git rev-parse --short=8 HEAD) && record passed $tested
        git add . && git commit -qm release && git rev-parse HEAD
        """;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-release-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task Freezes_the_current_commit_and_starts_the_next_version()
    {
        var commit = await OutputAsync(Repository);

        var output = await OutputAsync("./release.sh");

        output.ShouldContain("-class *.Names.Settings");
        output.ShouldContain($"make.sh {commit[..8]}");
        output.ShouldContain($"compile.sh {commit} 0.9 Shop");
        (await OutputAsync("cat $releases")).ShouldContain($"[\"0.9.2\"] = \"{commit}\",\n        }};");
        (await OutputAsync("cat deploy/Chart.yaml")).ShouldBe("version: 0.10.0");
        (await OutputAsync("cat sdks/python/src/coordination/_version.py")).ShouldBe("__version__ = \"0.10.0\"");
        (await OutputAsync("cd sdks/typescript && grep -ho '0[.0-9]*' package.json package-lock.json")).ShouldBe("0.10.0\n0.10.0\n0.9.0");
        (
            await OutputAsync("git tag --points-at HEAD; cat $api.{Shipped,Shipped.Kept,Unshipped}.txt *.props *.md src/Shop/*.json")
        ).ShouldBe(
            $"""
            v0.9.2
            #nullable enable
            Shop.Cart
            Shop.Older
            #nullable enable
            Shop.Old<T>
            static Shop.Old<T>.Add() -> void
            #nullable enable
            <BaseVersion>0.10</BaseVersion>
            <PreviousRelease>{commit}</PreviousRelease>
            ## 0.10.N (unreleased)

            ## 0.9.2 (2027-01-15)

            Commit `{commit[..8]}`.
            "Coordination.Client": "[0.10.0, )"
            "Other": "[0.9.0, )"
            """
        );
    }

    [Theory]
    [InlineData("touch notes.txt", "uncommitted changes")]
    [InlineData("git rm -qr $tests/Programs/0.9 && git commit -qm remove", "Programs/0.9 has no program")]
    [InlineData("echo >CHANGELOG.md && git commit -qam clear", "no heading \"## 0.9.N (unreleased)\"")]
    [InlineData("git tag v0.9.2", "v0.9.2 already exists")]
    [InlineData("record failed $tested && git commit -qam failed", "results.\n  locks: failed")]
    [InlineData("record 'not recorded' - && git commit -qam new", "locks: not recorded")]
    [InlineData("record passed $(git rev-parse HEAD~2) && git commit -qam old", "locks: no pass since the previous release")]
    [InlineData("record passed $(git commit-tree -m other -p HEAD HEAD^{tree}) && git commit -qam other", "not in this history")]
    [InlineData("record passed HEAD && git commit -qam name", "locks: passed at HEAD, which is not in this history")]
    [InlineData("sed -i /^locks/d $results && git commit -qam remove", "locks: no tab-separated line")]
    [InlineData("printf 'locks\\tfailed\\t%s' $tested >>$results && git commit -qam merge", "locks: several lines")]
    public async Task Refuses_before_it_changes_anything(string change, string reason)
    {
        await OutputAsync($"{Repository}\n{change}");

        var (exitCode, output) = await RunAsync("./release.sh");

        exitCode.ShouldBe(1, output);
        output.ShouldContain(reason);
        (await OutputAsync("git diff")).ShouldBeEmpty();
    }

    private Task<(int ExitCode, string Output)> RunAsync(string script) =>
        Processes.RunAsync(folder, "bash", "-ec", $"{Variables}\n{script}", Path.GetDirectoryName(Source.Folder())!);

    private async Task<string> OutputAsync(string script)
    {
        var (exitCode, output) = await RunAsync(script);
        exitCode.ShouldBe(0, output);
        return output;
    }
}
