using System.Net;
using System.Net.Http.Json;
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
