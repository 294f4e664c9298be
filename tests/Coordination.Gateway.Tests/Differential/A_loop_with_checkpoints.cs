namespace Coordination.Gateway.Tests.Differential;

[Trait("tier", "ci")]
public sealed class A_loop_with_checkpoints
{
    /// <summary>Each line of <c>calls</c> stands for one delivery to the program.</summary>
    private static readonly Dictionary<string, string> Sources = new()
    {
        ["python"] = """
            first = await ctx.kept("next", 0)
            target.calls.append("kept")
            for i in range(first, 2000):
                await ctx.random()
                await ctx.keep("next", i + 1)
                target.calls.append("round")
            await ctx.sleep(3600)
            target.calls.append("slept")
            """,
        ["typescript"] = """
            const first = await ctx.kept('next', 0)
            target.calls.push('kept')
            for (let i = first; i < 2000; i++) {
              await ctx.random()
              await ctx.keep('next', i + 1)
              target.calls.push('round')
            }
            await ctx.sleep(3_600_000)
            target.calls.push('slept')
            """,
    };

    [Theory, MemberData(nameof(Sdk.Names), MemberType = typeof(Sdk))]
    public async Task Resumes_after_two_thousand_rounds_with_two_deliveries(string sdk)
    {
        await using var host = await RemoteProgram.StartAsync(Sdk.Named(sdk).Differential);
        var trial = new SourceTrial(host, Sources[sdk]);

        (await trial.RunAsync()).End.ShouldBeNull();

        (await trial.CallsAsync()).ShouldBe(["kept", .. Enumerable.Repeat("round", 2_000), "kept", "slept"]);
    }
}
