using System.Diagnostics;
using Coordination.Faults.Versions;

namespace Coordination.Faults.Tests;

/// <summary>A shallow clone has only the last commits.</summary>
public sealed class A_clone_without_the_released_commit
{
    private static readonly string Commit = Releases.Commits["0.1.0"];

    [Fact]
    public async Task Is_told_how_to_get_it()
    {
        var ct = TestContext.Current.CancellationToken;
        var clone = Directory.CreateTempSubdirectory("coordination-clone-");
        using (var git = Process.Start("git", ["init", "--quiet", clone.FullName]))
        {
            await git.WaitForExitAsync(ct);
        }

        var refusal = await Should.ThrowAsync<InvalidOperationException>(() => EarlierVersion.BuildAsync(Commit, clone.FullName, ct));

        refusal.Message.ShouldContain($"git fetch --depth 1 origin {Commit}");
        clone.Delete(recursive: true);
    }
}
