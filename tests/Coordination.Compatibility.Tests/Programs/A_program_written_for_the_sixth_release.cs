using System.Reflection;
using Theater;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The sources in <c>0.6</c> are part of this project, and of a library that was compiled against that release.</summary>
[Trait("kind", "compatibility")]
public sealed class A_program_written_for_the_sixth_release : IDisposable
{
    private static readonly string[] Results =
    [
        "test: 12A, reserve Hamlet+release Hamlet",
        "saga: completed while paying, reserve Hamlet+drink+drink+charge 900, 0 owed",
        "saga: failed while paying, reserve Faust+drink+drink+cancel drink+cancel drink+release Faust, 0 owed",
        "saga: failed while paying, reserve Sealed+drink+drink+cancel drink+cancel drink, 1 owed",
        "inbox: Refund 900? True",
        "inbox: Refund 901? False",
        "guard: refund 900",
    ];

    private readonly string folder = Directory.CreateTempSubdirectory("theater-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Compiles_and_does_what_it_did() => (await TheaterProgram.RunAsync(folder)).ShouldBe(Results);

    [Fact]
    public async Task Does_so_without_being_compiled_again()
    {
        var run = Assembly
            .LoadFrom(Path.Combine(AppContext.BaseDirectory, "Theater.dll"))
            .GetType(typeof(TheaterProgram).FullName!)!
            .GetMethod(nameof(TheaterProgram.RunAsync))!
            .CreateDelegate<Func<string, Task<IReadOnlyList<string>>>>();

        (await run(folder)).ShouldBe(Results);
    }
}
