using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Bench.Workloads;

/// <summary>The measured process in C#, which takes its jobs from a <see cref="PipeCaller"/>.</summary>
internal static class CSharpProgram
{
    public const string Argument = "--workload";
    public const string Defaults = "0.7";
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);

    public static async Task RunAsync(string name)
    {
        var work = await Work.ConnectAsync(Environment.GetEnvironmentVariable("BENCH_MODEL")!);
        await (name == "plain" ? RunPlainAsync(work) : RunDurableAsync(work));
    }

    private static async Task RunPlainAsync(Work work)
    {
        Dictionary<string, List<ChatMessage>> histories = [];
        using var loop = new FunctionInvokingChatClient(work.Model);
        await TakeJobsAsync(
            async job =>
            {
                List<AITool> tools = [work.Tool("read_file"), work.Tool("apply_patch")];
                await Work.CodeAsync(job, loop, tools, CodingState.First(job), keep: null, CancellationToken.None);
                return new Done(1);
            },
            async line =>
            {
                histories.TryAdd(line.Conversation, []);
                await Work.ReplyAsync(line, work.Model, histories[line.Conversation], publish: null, CancellationToken.None);
                return new Done(1);
            }
        );
    }

    private static async Task RunDurableAsync(Work work)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder
            .AddCoordination(Defaults)
            .AddSingleton(work)
            .AddAgent<CodingAgent>(CodingAgent.Contract)
            .AddAgent<ChatAgent>(ChatAgent.Contract);
        using var host = builder.Build();
        await host.StartAsync();
        var runs = host.Services.GetRequiredService<RunClient>();
        await TakeJobsAsync(
            async job =>
            {
                var run = await runs.SubmitAsync(CodingAgent.Contract, job);
                while (await runs.WaitForQuestionAsync(run, MaxWait) is { } asked)
                {
                    Console.WriteLine(PipeCaller.Asks);
                    await runs.AnswerAsync(asked.RunId, asked.StepId, asked.QuestionId, Console.ReadLine() == "yes", answeredBy: "bench");
                }
                return (await runs.WaitAsync(run, MaxWait)).Value;
            },
            async line =>
            {
                var turn = await runs.Conversation(ChatAgent.Contract, line.Conversation).SendAsync(line, $"{Guid.NewGuid()}");
                return (await runs.WaitAsync(turn, MaxWait)).Value;
            }
        );
        await host.StopAsync();
    }

    private static async Task TakeJobsAsync(Func<Coding, Task<Done>> code, Func<Line, Task<Done>> chat)
    {
        Console.WriteLine("ready");
        while (Console.ReadLine() is { } line)
        {
            var job = JsonElement.Parse(line);
            var done = job.TryGetProperty("task", out _)
                ? await code(job.Deserialize<Coding>(JsonSerializerOptions.Web)!)
                : await chat(job.Deserialize<Line>(JsonSerializerOptions.Web)!);
            Console.WriteLine($"{PipeCaller.Ended}{done.Starts}");
        }
    }
}
