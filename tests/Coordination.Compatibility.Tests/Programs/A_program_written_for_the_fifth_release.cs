using System.Reflection;
using Travel;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The sources in <c>0.5</c> are part of this project, and of a library that was compiled against that release.</summary>
[Trait("kind", "compatibility"), Trait("tier", "wide")]
public sealed class A_program_written_for_the_fifth_release : IDisposable
{
    private static readonly string[] Results =
    [
        "test: reserve Oslo+release 12A to Oslo",
        "test host: finance approved refund 900, invoice 1",
        "clean-up: Book 12A? cancelled, reserve Rome+release 12A to Rome, 0 left",
        "agreement: Visit Bern, 0 acts",
        "chat: Busy with turn 1, wait+stop, Erased",
        "http: completed 12A, hi, monitor OK",
        "admission: AgentRuns, removed True",
    ];

    private readonly string folder = Directory.CreateTempSubdirectory("travel-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Compiles_and_does_what_it_did() => (await TravelProgram.RunAsync(folder)).ShouldBe(Results);

    [Fact]
    public async Task Does_so_without_being_compiled_again()
    {
        var run = Assembly
            .LoadFrom(Path.Combine(AppContext.BaseDirectory, "Travel.dll"))
            .GetType(typeof(TravelProgram).FullName!)!
            .GetMethod(nameof(TravelProgram.RunAsync))!
            .CreateDelegate<Func<string, Task<IReadOnlyList<string>>>>();

        (await run(folder)).ShouldBe(Results);
    }
}
