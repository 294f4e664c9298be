using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Coordination.TestHost.Tests.Defaults;

public sealed class A_long_shutdown_grace
{
    [Theory]
    [InlineData(TestDefaults.Newest, 30, true)]
    [InlineData(TestDefaults.Newest, 45, false)]
    [InlineData("0.5", 30, false)]
    public async Task Extends_the_default_shutdown_timeout_under_the_new_defaults(string defaults, int seconds, bool isExtended)
    {
        var grace = TimeSpan.FromMinutes(3);

        await using var test = await CoordinationTestHost.StartAsync(
            coordination =>
                coordination
                    .Services.AddAgent<Echo>("echo")
                    .PostConfigure<WorkerOptions>(worker => worker.ShutdownGrace = grace)
                    .PostConfigure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(seconds)),
            new() { Defaults = defaults }
        );

        (test.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout > grace).ShouldBe(isExtended);
    }

    private sealed record Line(string Text);

    private sealed class Echo : IAgent<Line, Line>
    {
        public Task<Line> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }
}
