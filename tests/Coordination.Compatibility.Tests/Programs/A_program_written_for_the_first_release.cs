using System.Reflection;
using Refunds;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The sources in <c>Released</c> are part of this project, and of a library that was compiled against the first release.</summary>
[Trait("tier", "wide")]
public sealed class A_program_written_for_the_first_release : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("refunds-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Compiles_and_does_what_it_did() => ShouldBeAsThen(await RefundProgram.RunAsync(folder));

    [Fact]
    public async Task Does_so_without_being_compiled_again()
    {
        var compiledThen = Assembly
            .LoadFrom(Path.Combine(AppContext.BaseDirectory, "Refunds.dll"))
            .GetType(typeof(RefundProgram).FullName!)!;

        var run = compiledThen
            .GetMethod(nameof(RefundProgram.RunAsync))!
            .CreateDelegate<Func<string, Task<IReadOnlyDictionary<string, string>>>>();

        ShouldBeAsThen(await run(folder));
    }

    private static void ShouldBeAsThen(IReadOnlyDictionary<string, string> told) =>
        told.Select(line => $"{line.Key}: {line.Value}")
            .ShouldBe([
                "settings: taken",
                "contract: run.cancel.v1",
                "test: courier:1 flag:1 mail:1 payout:1 rate:1",
                "run: completed",
                """thanks: {"order":"A-17","cents":4200}""",
                "effects: courier@1:succeeded flag@1:succeeded mail@1:succeeded payout@1:succeeded",
                "journal: whole",
                "undone: failed: close, NON_RETRYABLE, undone hold",
                "ballot: decided: review by people",
                "acts: courier:1 flag:1 hold:1 let-go:1 mail:1 payout:1 rate:1",
                "monitor: OK",
            ]);
}
