using Coordination.Client;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Tests;
using Coordination.Workers;
using MassTransit;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.TestHost.Tests.Defaults;

[Collection<WithoutNamedDefaults>]
public sealed class An_older_entry_point
{
    private const string Database = "Host=db.invalid;Username=shop";

    [Theory]
    [InlineData(null, false)]
    [InlineData("", false)]
    [InlineData("0.5", false)]
    [InlineData(TestDefaults.Newest, true)]
    [InlineData(" 0.6\r", true)]
    public void Has_every_safe_option_on_only_with_the_setting(string? setting, bool isSafe)
    {
        using var host = Build(setting, c => c.AddRuns());

        var runs = host.Services.GetRequiredService<RunsOptions>();
        (runs.Loops, runs.StrictSchemas).ShouldBe((isSafe ? LoopPolicy.Hold : LoopPolicy.Warn, isSafe));
        StrictChecks.AreOn(host.Services).ShouldBe(isSafe);
        Offers<IBus>(host.Services).ShouldBe(!isSafe);
        var checks = host.Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;
        checks.Select(check => check.Name).ShouldContain(isSafe ? "coordination-outbox" : "outbox");
    }

    [Fact]
    public void Lets_explicit_options_override_the_defaults()
    {
        using var host = Build(
            TestDefaults.Newest,
            c =>
                c.Isolate(enabled: false)
                    .AddRuns(runs => (runs.Loops, runs.StrictSchemas) = (LoopPolicy.Warn, false))
                    .Services.AddStrictChecks(enabled: false)
        );

        var runs = host.Services.GetRequiredService<RunsOptions>();
        (runs.Loops, runs.StrictSchemas).ShouldBe((LoopPolicy.Warn, false));
        StrictChecks.AreOn(host.Services).ShouldBeFalse();
        Offers<IBus>(host.Services).ShouldBeTrue();
    }

    [Fact]
    public async Task Gives_a_client_the_defaults_that_were_named_before_it()
    {
        await using var released = new ServiceCollection().AddCoordinationClient(Database).BuildServiceProvider();
        await using var safe = new ServiceCollection()
            .AddCoordinationDefaults(TestDefaults.Newest)
            .AddCoordinationClient(Database)
            .BuildServiceProvider();

        (StrictChecks.AreOn(released), Offers<NpgsqlDataSource>(released)).ShouldBe((false, true));
        (StrictChecks.AreOn(safe), Offers<NpgsqlDataSource>(safe)).ShouldBe((true, false));
    }

    [Fact]
    public void Refuses_defaults_that_are_unknown_or_named_too_late()
    {
        Should.Throw<InvalidOperationException>(() => Build("0,6", _ => { })).Message.ShouldContain("Coordination:Defaults is \"0,6\"");
        Should
            .Throw<ArgumentException>(() => new ServiceCollection().AddCoordinationDefaults("9.9"))
            .Message.ShouldContain("0.5, 0.6 or 0.7");
        Should.Throw<ArgumentException>(() => new TestAgentContext { Defaults = "latest" }).Message.ShouldContain("0.5, 0.6 or 0.7");
        Should
            .Throw<InvalidOperationException>(() =>
                new ServiceCollection().AddCoordinationClient(Database).AddCoordinationDefaults(TestDefaults.Newest)
            )
            .Message.ShouldContain("before the other calls");
    }

    private static bool Offers<T>(IServiceProvider services) =>
        services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(T));

    /// <summary>Builds a host that is never started, so its file is never created.</summary>
    private static IHost Build(string? setting, Action<CoordinationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection([new("Coordination:Defaults", setting)]);
        // Compose passes an empty variable, which must not cancel a file's setting.
        builder.Configuration.AddInMemoryCollection([new("Coordination:Defaults", "")]);
        builder.Services.AddCoordination(c => configure(c.UseInMemory().UseSqlite("unused.db")));
        return builder.Build();
    }
}
