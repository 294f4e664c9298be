using System.Reflection;
using Newsroom;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The sources in <c>0.3</c> are part of this project, and of a library that was compiled against that release.</summary>
[Trait("kind", "compatibility")]
public sealed class A_program_written_for_the_third_release : IDisposable
{
    private static readonly string[] Results =
    [
        "test: published Flood, Shorter True",
        "mcp: search floods",
        "budget: 3 metres, 2 calls, 220 tokens, 600 microdollars",
        "feed: Longer True, repeat True, served True",
        "record: 12 at version 3",
        "schedule: paused True, completed, deleted True",
    ];

    private readonly string folder = Directory.CreateTempSubdirectory("newsroom-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Compiles_and_does_what_it_did() => (await NewsroomProgram.RunAsync(folder)).ShouldBe(Results);

    [Fact]
    public async Task Does_so_without_being_compiled_again()
    {
        var run = Assembly
            .LoadFrom(Path.Combine(AppContext.BaseDirectory, "Newsroom.dll"))
            .GetType(typeof(NewsroomProgram).FullName!)!
            .GetMethod(nameof(NewsroomProgram.RunAsync))!
            .CreateDelegate<Func<string, Task<IReadOnlyList<string>>>>();

        (await run(folder)).ShouldBe(Results);
    }
}
