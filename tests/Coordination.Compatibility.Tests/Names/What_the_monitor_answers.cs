using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Coordination.Monitor;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>Programs that ask the monitor's API and hear its feed, and queries that people have kept as links.</summary>
[Trait("kind", "compatibility"), Collection(InOneProcess.Name)]
public sealed partial class What_the_monitor_answers(Embedded embedded)
{
    private static readonly JsonSerializerOptions Written = new(JsonSerializerDefaults.Web)
    {
        NumberHandling = JsonNumberHandling.Strict,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    private const string Query = "query ";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_route_parameter_status_and_member_stands()
    {
        var file = Released.PathOf("monitor-openapi.json");
        var today = await embedded.Monitor.GetStringAsync(Relative("openapi/coordination-v1.json"), Cancel);
        var released = File.Exists(file) ? OpenApiItems.Of(JsonNode.Parse(await File.ReadAllTextAsync(file, Cancel))!) : [];

        Released.Faults(released, OpenApiItems.Of(JsonNode.Parse(today)!)).ShouldBeEmpty($"{file} is what users rely on");

        if (Released.Accepting)
            await File.WriteAllTextAsync(file, today.ReplaceLineEndings("\n").TrimEnd() + "\n", Cancel);
        else
            released.ShouldNotBeEmpty($"{file} is empty: run this test once with COORDINATION_ACCEPT=1");
    }

    [Fact]
    public async Task Every_field_of_the_query_language_stands_and_every_query_shown_is_understood()
    {
        var (items, shown) = (
            new List<Item>(),
            Released.Items("monitor-queries.txt").Where(item => item.Name.StartsWith(Query, StringComparison.Ordinal))
        );
        var queries = shown.Select(item => item.Name[Query.Length..]).ToHashSet(StringComparer.Ordinal);
        foreach (var field in (await AskAsync("query/parse")).GetProperty("fields").EnumerateArray())
        {
            var name = $"field {field.GetProperty("name")}";
            items.Add(new Item(name, "field"));
            queries.Add(field.GetProperty("example").GetString()!);
            if (field.TryGetProperty("values", out var values) && values.ValueKind == JsonValueKind.Array)
                items.AddRange(values.EnumerateArray().Select(value => new Item($"{name} = {value}", "value")));
        }
        foreach (var query in queries)
        {
            var read = await AskAsync($"query/parse?q={Uri.EscapeDataString(query)}");
            if (read.GetProperty("problems").GetArrayLength() == 0)
                items.Add(new Item(Query + query, $"asks for {read.GetProperty("clauses")[0].GetProperty("field")}"));
        }
        Released.ShouldStand("monitor-queries.txt", items);
    }

    [Fact]
    public async Task The_columns_of_the_exported_list_stand()
    {
        var csv = await embedded.Monitor.GetStringAsync(Relative("runs/export"), Cancel);

        Released.ShouldStand(
            "monitor-export.txt",
            csv.Split('\n')[0].Trim('\uFEFF', '\r').Split(',').Select((column, at) => new Item($"column {column}", $"{at + 1}"))
        );
    }

    [Fact]
    public async Task Every_topic_and_event_of_the_live_feed_stands()
    {
        // What there is stands in the refusal of what there is not; an event bears its topic's name.
        using var refusal = await embedded.Monitor.GetAsync(Relative("events?topics=nonsense"), Cancel);
        var said = JsonSerializer.Deserialize<JsonElement>(await refusal.Content.ReadAsStringAsync(Cancel)).ToString();
        var topics = new List<string>();
        foreach (var word in Word().Matches(said).Select(match => match.Value).Distinct())
        {
            var topic = word.EndsWith(':') ? word + Guid.Empty : word;
            using var answer = await embedded.Monitor.GetAsync(
                Relative($"events?topics={topic}"),
                HttpCompletionOption.ResponseHeadersRead,
                Cancel
            );
            if (answer.IsSuccessStatusCode)
                topics.Add(word.EndsWith(':') ? word + "ID" : word);
        }
        // A member that is null now has a type all the same: that of the record, which what was heard has to be.
        var events = new[] { ("pulse", typeof(Pulse)), ("runs", typeof(RunPatch)), ("overview", typeof(Changed)) }
            .SelectMany(each => Described($"event {each.Item1}", each.Item2))
            .Append(new Item("event gap", "object"))
            .ToList();
        (await HearAsync("pulse", "runs", "overview")).Select(item => item.Name).Except(events.Select(item => item.Name)).ShouldBeEmpty();

        Released.ShouldStand("monitor-events.txt", topics.Select(topic => new Item($"topic {topic}", "topic")).Concat(events));
    }

    private static IEnumerable<Item> Described(string name, Type type)
    {
        var schema = Written.GetJsonSchemaAsNode(type, new JsonSchemaExporterOptions { TreatNullObliviousAsNonNullable = true });
        return new JsonSchemaItems(schema, ", always").Of(name, schema);
    }

    private async Task<IEnumerable<Item>> HearAsync(params string[] awaited)
    {
        using var time = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        time.CancelAfter(MaxWait);
        await using var stream = await embedded.Monitor.GetStreamAsync(Relative($"events?topics={string.Join(',', awaited)}"), time.Token);
        using var lines = new StreamReader(stream);
        var (heard, topic) = (new Dictionary<string, JsonElement>(StringComparer.Ordinal), "");
        while (awaited.Except(heard.Keys).Any() && await lines.ReadLineAsync(time.Token) is { } line)
        {
            if (line.StartsWith("event: ", StringComparison.Ordinal))
                topic = line[7..];
            else if (
                line.StartsWith("data: ", StringComparison.Ordinal)
                && heard.TryAdd(topic, JsonSerializer.Deserialize<JsonElement>(line[6..]))
            )
                // The feed tells of what happens after it was joined.
                await embedded.Services.GetRequiredService<RunClient>().SubmitAsync(Fleet.Fails, cancellationToken: time.Token);
        }
        return heard.SelectMany(each => JsonItems.Of($"event {each.Key}", each.Value));
    }

    private async Task<JsonElement> AskAsync(string path) =>
        JsonSerializer.Deserialize<JsonElement>(await embedded.Monitor.GetStringAsync(Relative(path), Cancel));

    private static Uri Relative(string path) => new(path, UriKind.Relative);

    [GeneratedRegex("[a-z-]+:?", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Word();
}
