using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;

namespace Coordination.TestHost.Tests.Values;

[Trait("req", "IDM-05")]
public sealed class An_application_with_converters
{
    private static readonly AgentContract<Lease, Lease> Landlord = new("landlord");
    private static readonly AgentContract<Lease, Lease> Clerk = new("clerk");
    private static readonly EffectTool Rent = new("rent", EffectClass.Keyed) { Scope = ["due"] };
    private static readonly Instant May = Instant.FromUtc(2030, 5, 1, 0, 0);
    private static readonly Lease Flat = new(May, new LocalDate(2031, 4, 30), Duration.FromDays(30), DayOfWeek.Monday);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [ModuleInitializer]
    internal static void Register()
    {
        CoordinationJson.AddConverters(new NodaTimeDefaultJsonConverterFactory());
    }

    [Fact]
    public async Task Gets_equal_values_in_its_client_its_worker_and_a_child_run()
    {
        var paid = new List<Instant>();
        await using var test = await CoordinationTestHost.StartAsync(
            c => c.Services.AddSingleton(paid).AddAgent<Collects>(Landlord).AddAgent<Files>(Clerk),
            new() { Defaults = TestDefaults.Newest },
            Token
        );

        var run = await test.RunToEndAsync(await test.Runs.SubmitAsync(Landlord, Flat, cancellationToken: Token), Token);

        run.Value.ShouldBe(Flat with { Start = May + Flat.Interval!.Value });
        paid.ShouldBe([May, May + Flat.Interval.Value]);
    }

    [Fact]
    public async Task Gets_them_in_a_test_context()
    {
        var first = new TestAgentContext();
        await first.Read("lease", new { May }, _ => Task.FromResult(Flat));

        (await (await first.NextAttemptAsync()).Read<Lease>("lease", new { May }, _ => throw new InvalidOperationException())).ShouldBe(
            Flat
        );
    }

    [Fact]
    public async Task May_register_those_of_its_web_API_again_without_changing_the_JSON_of_an_enum()
    {
        var api = new JsonSerializerOptions { Converters = { new JsonStringEnumConverter() } };

        CoordinationJson.AddConverters(api.ConfigureForNodaTime(DateTimeZoneProviders.Tzdb).Converters);

        await Gets_them_in_a_test_context();
        $"{TestAgentContext.Completed("step", new { day = FileMode.Append }).Outputs["step"]}".ShouldBe("""{"day":"append"}""");
    }

    [Fact]
    public async Task Is_told_if_a_converter_comes_after_the_first_use_of_its_type()
    {
        await new TestAgentContext().Read("code", null, _ => Task.FromResult(new Code("a")));

        Should
            .Throw<InvalidOperationException>(() => CoordinationJson.AddConverters(new CodeConverter()))
            .Message.ShouldContain(nameof(Code));
    }

    [Fact]
    public async Task Is_refused_a_tool_whose_own_serializer_would_merge_two_calls()
    {
        var tool = new TestAgentContext().Tool(AIFunctionFactory.Create((Instant due) => "paid", "rent"), Rent);

        var refusal = await Should.ThrowAsync<PermanentFailure>(async () => await tool.InvokeAsync(new() { ["due"] = May }, Token));

        refusal.Message.ShouldContain("'due'");
    }

    public sealed record Lease(Instant Start, LocalDate End, Duration? Interval, DayOfWeek Day);

    public sealed record Code(string Text);

    private sealed class CodeConverter : JsonConverter<Code>
    {
        public override Code Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Code value, JsonSerializerOptions options) => writer.WriteStringValue(value.Text);
    }

    private sealed class Collects(List<Instant> paid) : IAgent<Lease, Lease>
    {
        public async Task<Lease> ExecuteAsync(Lease input, AgentContext context, CancellationToken cancellationToken)
        {
            var next = await context.Read("next", input, _ => Task.FromResult(input.Start + input.Interval!.Value));
            foreach (var due in (Instant[])[input.Start, next])
                await context.Effect(Rent, new { due }, (_, _) => Task.Run(() => paid.Add(due), CancellationToken.None));
            await context.SleepAsync(TimeSpan.FromHours(1), cancellationToken);
            return await context.CallAsync("file", Clerk, input with { Start = next }, cancellationToken);
        }
    }

    private sealed class Files : IAgent<Lease, Lease>
    {
        public Task<Lease> ExecuteAsync(Lease input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }
}
