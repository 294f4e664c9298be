using Coordination.Hosting;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using MassTransit;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Monitor.Tests.OneCall;

[Collection<WithoutNamedDefaults>]
public sealed class An_application_without_settings
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Runs_everything_on_a_file_and_publishes_events_on_its_own_bus(bool busFirst)
    {
        await using var application = new Application();
        var heard = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (busFirst)
            AddBus();
        application.WithGreeter();
        if (!busFirst)
            AddBus();
        await application.StartAsync();

        var run = await application.Runs.SubmitAsync(Application.Greeting, new("Ada"));

        (await application.Runs.WaitAsync(run, Application.MaxWait)).Value.ShouldBe("Everything greets Ada");
        (await heard.Task.WaitAsync(Application.MaxWait)).ShouldBe("Ada");
        application.Log.ShouldBe([$"Coordination runs in the role Everything on the SQLite file {application.File}"]);
        application.HealthChecks.ShouldBe(
            ["masstransit-bus", "coordination-outbox", "coordination-receiving", "coordination-agents"],
            ignoreOrder: true
        );

        void AddBus() =>
            application.Builder.Services.AddMassTransit(bus =>
            {
                bus.DisableUsageTelemetry();
                bus.AddHandler((Application.Greeted greeted) => Task.FromResult(heard.TrySetResult(greeted.Name)) as Task);
                bus.UsingInMemory((context, memory) => memory.ConfigureEndpoints(context));
            });
    }

    [Fact]
    public async Task Has_every_safe_option_on()
    {
        await using var application = WithAgentsByName();

        application
            .Get<RunsOptions>()
            .ShouldSatisfyAllConditions(runs => runs.Loops.ShouldBe(LoopPolicy.Hold), runs => runs.StrictSchemas.ShouldBeTrue());
        application.App.Services.GetService<IBus>().ShouldBeNull();
        StrictChecks.AreOn(application.App.Services).ShouldBeTrue();
        StrictAgents(application).ShouldBe(["before", "after", "greeter", "strict"]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0.6")]
    public async Task Turns_each_off_with_a_setting_whatever_the_defaults(string defaults)
    {
        await using var application = WithAgentsByName(
            $"Coordination:Defaults={defaults}",
            "Coordination:Runs:Loops=Warn",
            "Coordination:Runs:StrictSchemas=false",
            "Coordination:Isolate=false",
            "Coordination:StrictChecks=false",
            "Coordination:StrictReplay=false",
            "Coordination:HealthChecks=false"
        );

        application
            .Get<RunsOptions>()
            .ShouldSatisfyAllConditions(runs => runs.Loops.ShouldBe(LoopPolicy.Warn), runs => runs.StrictSchemas.ShouldBeFalse());
        application.App.Services.GetService<IBus>().ShouldNotBeNull();
        StrictChecks.AreOn(application.App.Services).ShouldBeFalse();
        StrictAgents(application).ShouldBe(["strict"]);
        application.HealthChecks.ShouldBe(["masstransit-bus"]);
    }

    [Fact]
    public async Task Lets_code_override_the_configuration()
    {
        await using var application = new Application("Coordination:Runs:MaxSteps=7", "Coordination:Role=Worker");

        application.Builder.AddCoordination(options =>
            (options.Role, options.Runs.MaxSteps) = (CoordinationRole.Everything, options.Runs.MaxSteps + 1)
        );

        application.Get<RunsOptions>().MaxSteps.ShouldBe(8);
    }

    [Theory]
    [InlineData("", null, "0.5")]
    [InlineData("0.6", null, "0.6")]
    [InlineData("", "0.6", "0.6")]
    [InlineData("0.6", "0.5", "0.5")]
    public async Task Has_the_defaults_of_its_argument_or_else_of_its_setting(string setting, string? argument, string expected)
    {
        await using var application = new Application($"Coordination:Defaults={setting}");

        _ = argument is null ? application.Builder.AddCoordination(null) : application.Builder.AddCoordination(argument);

        ProgramDefaults.Of(application.App.Services).Release.ShouldBe(expected);
    }

    [Fact]
    public async Task Reads_the_defaults_from_its_builder_although_the_container_has_another_configuration()
    {
        await using var application = new Application("Coordination:Defaults=0.6");
        application.Builder.Services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build());

        application.Builder.AddCoordination();

        ProgramDefaults.Of(application.Builder.Services).Release.ShouldBe("0.6");
    }

    private static Application WithAgentsByName(params string[] settings)
    {
        var application = new Application(settings);
        application.Builder.Services.AddAgent<Application.Greeter>("before");
        application
            .Builder.AddCoordination(options => application.Builder.Services.AddSingleton(options))
            .AddAgent<Application.Greeter>("after")
            .AddAgent<Application.Greeter>(Application.Greeting)
            .AddAgent<Application.Greeter>("strict", agent => agent.StrictReplay = true)
            .AddAgent<Application.Greeter>("lenient", agent => agent.StrictReplay = false);
        return application;
    }

    private static IEnumerable<string> StrictAgents(Application application) =>
        application.Get<IEnumerable<AgentRegistration>>().Where(agent => agent.Options.StrictReplay).Select(agent => agent.Type);
}
