using System.Text.Json;

namespace Coordination.Bench.Workloads;

/// <summary>Starts runs and answers their questions through the HTTP API.</summary>
internal sealed class ApiCaller(string url, string token) : ICaller
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly HttpClient http = new()
    {
        BaseAddress = new Uri($"{url}/api/v1/"),
        DefaultRequestHeaders = { Authorization = new("Bearer", token) },
    };

    public async Task<int> CodeAsync(Coding job, Action onQuestion, CancellationToken ct)
    {
        var run = JsonElement.Parse(await PostAsync("agents/coder/runs", new { input = job }, ct));
        return await FinishAsync(run.GetProperty("id").GetGuid(), onQuestion, ct);
    }

    public async Task ChatAsync(Line line, CancellationToken ct)
    {
        var message = new { id = Guid.NewGuid(), input = line };
        var turn = JsonElement.Parse(await PostAsync($"agents/chat/conversations/{line.Conversation}/turns", message, ct));
        await FinishAsync(turn.GetProperty("runId").GetGuid(), () => { }, ct);
    }

    public void Dispose() => http.Dispose();

    private async Task<int> FinishAsync(Guid id, Action onQuestion, CancellationToken ct)
    {
        HashSet<string> answered = [];
        while (true)
        {
            var text = await http.GetStringAsync(new Uri($"runs/{id}?wait=25", UriKind.Relative), ct);
            var run = JsonSerializer.Deserialize<RunState>(text, JsonSerializerOptions.Web)!;
            if (run is { Status: "completed", Output: { } output })
                return output.Starts;
            if (run.EndedAt is not null || run is { NeedsPerson: true, Questions: [] })
                throw new InvalidOperationException($"The run cannot complete: {text}");
            if (run.Questions is not [var question, ..])
                continue;
            if (answered.Add(question.QuestionId))
            {
                onQuestion();
                await PostAsync($"runs/{id}/answers", question with { Answer = true }, ct);
            }
            else
            {
                // The API does not wait while the answered question is still open.
                await Task.Delay(PollInterval, ct);
            }
        }
    }

    private async Task<string> PostAsync<T>(string path, T body, CancellationToken ct)
    {
        using var response = await http.PostAsJsonAsync(path, body, ct);
        var text = await response.Content.ReadAsStringAsync(ct);
        return response.IsSuccessStatusCode ? text : throw new InvalidOperationException($"POST {path} was refused: {text}");
    }

    private sealed record RunState(string Status, DateTimeOffset? EndedAt, bool NeedsPerson, Question[] Questions, Done? Output);

    private sealed record Question(Guid RunId, string StepId, string QuestionId, string? Key, bool Answer);
}
