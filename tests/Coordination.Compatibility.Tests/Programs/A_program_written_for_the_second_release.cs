using System.Reflection;
using Reviews;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The sources in <c>9a96c4de</c> are part of this project, and of a library that was compiled against that release.</summary>
[Trait("kind", "compatibility")]
public sealed class A_program_written_for_the_second_release : IDisposable
{
    private static readonly string[] Results =
    [
        "test: called a.cs, 0 held",
        "review: Approve? True, 2 files: a.cs, b.bin failed",
        "stop: frozen by ada, 0 calls under way, resumed True, completed",
        "compensation: failed, compensated merge, 0 left",
        "acts: fetch:a.cs merge:main merge:release revert:release",
        "client: True",
    ];

    private readonly string folder = Directory.CreateTempSubdirectory("reviews-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Compiles_and_does_what_it_did() => (await ReviewProgram.RunAsync(folder)).ShouldBe(Results);

    [Fact]
    public async Task Does_so_without_being_compiled_again()
    {
        var run = Assembly
            .LoadFrom(Path.Combine(AppContext.BaseDirectory, "Reviews.dll"))
            .GetType(typeof(ReviewProgram).FullName!)!
            .GetMethod(nameof(ReviewProgram.RunAsync))!
            .CreateDelegate<Func<string, Task<IReadOnlyList<string>>>>();

        (await run(folder)).ShouldBe(Results);
    }
}
