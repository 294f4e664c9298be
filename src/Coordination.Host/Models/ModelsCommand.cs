using System.CommandLine;
using Coordination.Host.Budgets;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Models;

/// <summary><c>models</c>: checks a model server before an agent depends on it.</summary>
internal static class ModelsCommand
{
    public static Command Build(Terminal terminal) =>
        new("models", "Check that a model server works with Coordination.") { Check(terminal) };

    private static Command Check(Terminal terminal)
    {
        var endpoint = new Option<string?>("--endpoint")
        {
            Description =
                $"The server's address: usually with /v1 for openai, and without for anthropic. Default: {ModelServer.EndpointVariable}.",
            HelpName = "URL",
        };
        var model = new Option<string?>("--model")
        {
            Description = $"The model's name. Default: {ModelServer.ModelVariable}.",
            HelpName = "NAME",
        };
        var api = new Option<string>("--api")
        {
            Description = "The protocol: OpenAI's Chat Completions, or Anthropic's Messages.",
            DefaultValueFactory = _ => ModelServer.OpenAIApi,
        }.AcceptOnlyFromAmong(ModelServer.OpenAIApi, ModelServer.AnthropicApi);
        var prices = new Option<string?>("--prices")
        {
            Description = "A price list, as for `prices import`. Without it, the price is not checked.",
            HelpName = "FILE",
        };
        var timeout = new Option<double>("--timeout")
        {
            Description = "How long to wait for each answer.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => 30,
        }.Within(1, 600, "--timeout must be from 1 to 600 seconds.", Times.Second);
        var command = new Command(
            "check",
            "Try text, typed answers, tools, streaming, replay, usage and the price. Needs no database or broker."
        )
        {
            endpoint,
            model,
            api,
            prices,
            timeout,
        }
            .WithNotes(
                $"It makes at most {ModelCheck.MostCalls} short calls, which the provider may bill, and exits with code 1 if a check fails.",
                $"The key comes from {ModelServer.OwnKeyVariable}, or else from OPENAI_API_KEY or ANTHROPIC_API_KEY, according to --api."
            )
            .WithExamples(
                "coordination models check --endpoint http://localhost:8080/v1 --model qwen3",
                "coordination models check --api anthropic --endpoint http://localhost:8080 --model qwen3 --json"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var given = invocation.Arguments;
                var server = ModelServer.Read(given.GetValue(api)!, given.GetValue(endpoint), given.GetValue(model), terminal.Environment);
                var list = given.GetValue(prices) is { } path
                    ? PriceFile.Parse(
                        await InputFile.ReadAsync(path, terminal, FileLimits.Prices, cancellationToken),
                        InputFile.NameOf(path)
                    )
                    : null;
                var check = new ModelCheck(server, list?.Prices, TimeSpan.FromSeconds(given.GetValue(timeout)));
                return await ReportAsync(server, check, invocation.Output, cancellationToken);
            }
        );
        return command;
    }

    private static async Task<int> ReportAsync(ModelServer server, ModelCheck check, Output output, CancellationToken cancellationToken)
    {
        var model = server.Secrets.Hide(server.Model);
        var key = server.KeyVariable is { } variable ? $"with the key in {variable}" : "without a key";
        output.Note($"Making at most {ModelCheck.MostCalls} calls to {model} at {server.Address} ({server.Api}), {key}.");
        List<CheckLine> checks = [];
        await foreach (var line in check.RunAsync(cancellationToken))
        {
            checks.Add(line);
            output.Line($"{line.Status, -7}  {line.Name, -10}  {line.Detail} {line.Remedy}".TrimEnd());
        }

        var failed = checks.Count(line => line.Status == CheckLine.FailedStatus);
        output.Show(
            new
            {
                passed = failed == 0,
                server = server.Address,
                server.Api,
                model,
                server.KeyVariable,
                check.Calls,
                checks,
            },
            _ => output.Note($"Made {check.Calls} call(s). {(failed == 0 ? "No check" : $"{failed} check(s)")} failed.")
        );
        return failed == 0 ? ExitCode.Ok : ExitCode.Failed;
    }
}
