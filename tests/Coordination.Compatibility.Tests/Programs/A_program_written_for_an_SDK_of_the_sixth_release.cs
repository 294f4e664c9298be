using Coordination.Compatibility.Tests.Stored;
using Coordination.Testing;

namespace Coordination.Compatibility.Tests.Programs;

/// <summary>The programs in <c>0.6/python</c> and <c>0.6/typescript</c> run on the current SDKs and engine. <c>test.sh</c> checks their types.</summary>
[Trait("kind", "compatibility"), Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class A_program_written_for_an_SDK_of_the_sixth_release : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-sdk-");

    public static TheoryData<string> Sdks => [.. SdkProgram.Sdks];

    public void Dispose() => folder.Delete(recursive: true);

    [Theory, MemberData(nameof(Sdks))]
    public Task Gets_the_same_results_on_the_test_host(string sdk) => CheckAsync(SdkProgram.Current(sdk));

    [Theory, MemberData(nameof(Sdks)), Trait("tier", "wide")]
    public async Task Gets_the_same_results_with_the_released_SDK_on_the_current_gateway(string sdk)
    {
        const string Build = """
            git -C "$0" archive 3e538e05 sdks | tar -x -C "$1"
            cd "$1/sdks/typescript"
            ln -s "$0/sdks/typescript/node_modules" .
            PATH=$(dirname "$2"):$PATH npm run build
            """;
        await ChildProcess.RunAsync(["sh", "-ec", Build, ManualBlock.Root, folder.FullName, NodeEnvironment.Current]);

        await CheckAsync(new SdkProgram(sdk, folder.FullName));
    }

    private static async Task CheckAsync(SdkProgram program)
    {
        await using var warehouse = await Warehouse.StartAsync([]);

        var results = await ChildProcess.RunAsync(
            program.Command("checks", RentalCases.Release),
            ("WAREHOUSE_URL", warehouse.Url),
            ("COORDINATION_BIN", ChildProcess.Coordination)
        );

        results.ShouldBe([
            "guard: unmatched-call waiting",
            "receipt: No discount. ADMISSION_DENIED ADMISSION_DENIED 6",
            "undo: cancelled 0",
            "tour: tour greets ada map 2 7 too_long rent",
        ]);
        var crashed = warehouse.CallsOf("stopped").Where(entry => entry.Call == "reserve").ToList();
        crashed.ShouldBe([crashed[0], crashed[0]]);
        warehouse.CallsOf("stopped").ShouldNotContain(entry => entry.Call == "discount");
        warehouse
            .CallsOf("cancelled")
            .Select(entry => entry.Call)
            .Where(call => call is "unlock" or "release")
            .ShouldBe(["unlock", "unlock", "release"]);
    }

    [Theory, MemberData(nameof(Sdks)), Trait("tier", "wide")]
    public async Task Gets_the_same_results_through_the_HTTP_API(string sdk)
    {
        var program = SdkProgram.Current(sdk);
        await using var warehouse = await Warehouse.StartAsync([]);
        await using var dev = new SdkInstallation(Path.Combine(folder.FullName, "dev.db"), broker: null);
        await RentalCases.StartAsync(dev, program, warehouse, RentalCases.Release);

        var results = await ChildProcess.RunAsync([.. program.Command("caller", RentalCases.Release), dev.Url]);

        results.ShouldBe([
            "waiting: waiting human-input",
            "result: Oslo",
            "runs: rental",
            "history: 1 hi completed",
            "schedule: 30 2 29 2 * allow 29",
            "deleted: NOT_FOUND",
        ]);
    }
}
