using Coordination.Compatibility.Tests.Stored;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The programs in <c>0.5/python</c> and <c>0.5/typescript</c> run on the current SDKs and engine. <c>test.sh</c> checks their types.</summary>
[Trait("kind", "compatibility"), Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class A_program_written_for_an_SDK_of_the_fifth_release : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-sdk-");

    public static TheoryData<string> Sdks => [.. SdkProgram.Sdks];

    public void Dispose() => folder.Delete(recursive: true);

    [Theory, MemberData(nameof(Sdks))]
    public async Task Gets_the_same_results_on_the_test_host(string sdk)
    {
        await using var warehouse = await Warehouse.StartAsync([]);

        var results = await ChildProcess.RunAsync(
            SdkProgram.Current(sdk).Command("checks"),
            ("WAREHOUSE_URL", warehouse.Url),
            ("COORDINATION_BIN", ChildProcess.Coordination)
        );

        results.ShouldBe([
            "approval: finance 900 On its way.",
            "failure: card@1 invoiced",
            "message: Oslo",
            "events: EUR USD",
            "turn: ada-1 Hello. 5",
            "reminder: reminder default 1 false late failed echo",
            "question: Keep the seat?",
            "booking: cancelled",
            "answer: refused",
        ]);
        warehouse.CallsOf("cancelled").Select(entry => entry.Call).ShouldBe(["reserve", "release", "notify"]);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Gets_the_same_results_through_the_HTTP_API(string sdk)
    {
        var program = SdkProgram.Current(sdk);
        await using var warehouse = await Warehouse.StartAsync([]);
        await using var dev = new SdkInstallation(Path.Combine(folder.FullName, "dev.db"), broker: null);
        await dev.StartAsync(program.Command("shop"), warehouse.Variables);

        var results = await ChildProcess.RunAsync([.. program.Command("caller"), dev.Url]);

        results.ShouldBe([
            "question: address EUR string",
            "result: Oslo 1",
            "feed: end",
            "turn: ada-1",
            "booking: cancelled",
            "refusal: 404 NOT_FOUND",
        ]);
    }
}
