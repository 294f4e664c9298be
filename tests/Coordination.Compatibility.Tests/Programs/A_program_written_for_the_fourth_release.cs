using System.Reflection;
using Helpdesk;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The sources in <c>0.4</c> are part of this project, and of a library that was compiled against that release.</summary>
[Trait("kind", "compatibility"), Trait("tier", "wide")]
public sealed class A_program_written_for_the_fourth_release : IDisposable
{
    private static readonly string[] Results =
    [
        "test: test turn 3 a+bb+ccc 6, Deny",
        "test host: finance asked about 4200, paid 4200, 1 payout, event for T-2",
        "plan: T-3, completed True, degraded False",
        "chat: ada turn 2 hi+bye 5, IdConflict, first Completed, second Completed, served True, deleted True",
        "hold: failed, IDEMPOTENCY_CONFLICT",
        "erasure: 4200, 1 run, complete True, same run True, erased True",
    ];

    private readonly string folder = Directory.CreateTempSubdirectory("helpdesk-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Compiles_and_does_what_it_did() => (await HelpdeskProgram.RunAsync(folder)).ShouldBe(Results);

    [Fact]
    public async Task Does_so_without_being_compiled_again()
    {
        var run = Assembly
            .LoadFrom(Path.Combine(AppContext.BaseDirectory, "Helpdesk.dll"))
            .GetType(typeof(HelpdeskProgram).FullName!)!
            .GetMethod(nameof(HelpdeskProgram.RunAsync))!
            .CreateDelegate<Func<string, Task<IReadOnlyList<string>>>>();

        (await run(folder)).ShouldBe(Results);
    }
}
