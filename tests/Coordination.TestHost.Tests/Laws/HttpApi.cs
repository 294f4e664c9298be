using System.Net;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The HTTP API on a loopback port, over the store of a running host. Its conversations have the same keys as those of the .NET client.</summary>
internal sealed class HttpApi(WebApplication app) : IAsyncDisposable
{
    private readonly HttpClient http = new() { BaseAddress = new Uri($"{app.Urls.Single()}/api/v1/") };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<HttpApi> StartAsync(IServiceProvider host)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = Environments.Development });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddSingleton(host.GetRequiredService<IUnitOfWorkFactory>())
            .AddSingleton(host.GetRequiredService<RunClient>())
            .AddSingleton(host.GetRequiredService<BallotClient>())
            .AddSingleton(host.GetRequiredService<PeopleInbox>())
            .AddSingleton(host.GetRequiredService<Client.ScheduleStore>())
            .AddSingleton(host.GetRequiredService<TimeProvider>());
        builder.AddCoordinationApi(api =>
        {
            foreach (var channel in Enum.GetValues<Channel>())
                api.Serve(
                    Agents.ContractOf<Ask>(channel),
                    agent =>
                    {
                        agent.Conversation = agent.SharedKeys = channel != Channel.Submission;
                        agent.Deadline = TimeSpan.FromDays(1);
                    }
                );
            api.Serve(
                SagaAgents.Undoing,
                agent =>
                {
                    agent.Conversation = agent.SharedKeys = true;
                    (agent.Chat, agent.Deadline) = (("/prompt", "/text"), SagaAgents.Deadline);
                }
            );
        });
        var app = builder.Build();
        await app.StartAsync(Token);
        return new HttpApi(app);
    }

    /// <summary>Returns the request's run, or the cause of its refusal.</summary>
    public async Task<(Guid? RunId, string? Refusal)> SendAsync(Request request, string customer)
    {
        var (wish, agent) = (request.WishOf(customer), Agents.TypeOf(request.Channel));
        var (input, labels) = (new Ask($"{wish}"), new Dictionary<string, string> { [Trial.Label] = customer });
        using var message = new HttpRequestMessage(
            HttpMethod.Post,
            request.IsTurn ? $"agents/{agent}/conversations/{customer}/turns" : $"agents/{agent}/runs"
        );
        message.Content = JsonContent.Create<object>(
            request.IsTurn
                ? new
                {
                    id = wish.Marker,
                    input,
                    labels,
                }
                : new { input, labels }
        );
        message.Headers.Add("Idempotency-Key", wish.Marker);
        using var response = await http.SendAsync(message, Token);
        var body = await response.Content.ReadFromJsonAsync<JsonElement>(Token);
        return response.IsSuccessStatusCode ? (body.GetProperty(request.IsTurn ? "runId" : "id").GetGuid(), null)
            : body.GetProperty("code").GetString() is "KEY_CONFLICT" or "GONE" or "REJECTED" ? (null, $"{body}")
            : throw new HttpRequestException($"{body}");
    }

    /// <summary>Sends the first message of a saga's chat, and returns its run.</summary>
    public async Task<Guid> SayAsync(string chat, Ask input)
    {
        var route = $"agents/{SagaAgents.Undoing.AgentType}/conversations/{chat}/turns";
        using var response = await http.PostAsJsonAsync(route, new { id = chat, input }, Token);
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(Token)).GetProperty("runId").GetGuid();
    }

    /// <summary>Regenerates the reply to that message. Returns null, or the refusal.</summary>
    public async Task<string?> RegenerateAsync(string chat, Ask input)
    {
        object[] parts = [new { type = "text", text = input.Prompt }];
        object[] messages =
        [
            new
            {
                id = chat,
                role = "user",
                parts,
            },
        ];
        using var message = new HttpRequestMessage(HttpMethod.Post, $"agents/{SagaAgents.Undoing.AgentType}/chat");
        message.Content = JsonContent.Create(
            new
            {
                id = chat,
                messages,
                trigger = "regenerate-message",
            }
        );
        using var response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, Token);
        if (response.StatusCode == HttpStatusCode.Conflict)
            return await response.Content.ReadAsStringAsync(Token);
        response.EnsureSuccessStatusCode();
        return null;
    }

    public Task AnswerAsync(OpenQuestion question, bool answer) =>
        ExpectAsync(
            http.PostAsJsonAsync(
                $"runs/{question.RunId}/answers",
                new
                {
                    question.StepId,
                    question.QuestionId,
                    answer,
                },
                Token
            ),
            HttpStatusCode.Accepted
        );

    public Task CancelAsync(Guid runId) =>
        ExpectAsync(http.PostAsync($"runs/{runId}/cancel", content: null, Token), HttpStatusCode.Accepted);

    public Task DeleteAsync(Channel channel, string customer) =>
        ExpectAsync(
            http.DeleteAsync($"agents/{Agents.TypeOf(channel)}/conversations/{customer}", Token),
            HttpStatusCode.NoContent,
            HttpStatusCode.NotFound
        );

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await app.StopAsync(CancellationToken.None);
        await app.DisposeAsync();
    }

    private static async Task ExpectAsync(Task<HttpResponseMessage> request, params HttpStatusCode[] expected)
    {
        using var response = await request;
        expected.ShouldContain(response.StatusCode, await response.Content.ReadAsStringAsync(Token));
    }
}
