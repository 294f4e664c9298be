using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Contracts.Tests.AsyncApi;

/// <summary>Runs <c>@asyncapi/parser</c> in Node.js, and installs it first if necessary.</summary>
internal static class AsyncApiParser
{
    private static readonly string Folder = Repository.Path("tests/Coordination.Contracts.Tests/AsyncApi");

    /// <summary>Returns the errors of each document.</summary>
    public static async Task<string[][]> ValidateAsync(params JsonNode[] documents)
    {
        var (wanted, installed) = (Path.Combine(Folder, "package-lock.json"), Path.Combine(Folder, "node_modules", ".installed"));
        if (!File.Exists(installed) || File.ReadAllText(installed) != File.ReadAllText(wanted))
        {
            await RunAsync("npm", ["ci", "--include=dev", "--no-audit", "--no-fund", "--prefer-offline"], "");
            File.Copy(wanted, installed);
        }

        return JsonSerializer.Deserialize<string[][]>(await RunAsync("node", ["validate.mjs"], JsonSerializer.Serialize(documents)))!;
    }

    private static async Task<string> RunAsync(string program, string[] arguments, string input)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(5));
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                WorkingDirectory = Folder,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UseShellExecute = false,
                RedirectStandardError = true,
            }
        )!;
        using var stop = deadline.Token.Register(() => process.Kill(entireProcessTree: true));
        var (output, errors) = (
            process.StandardOutput.ReadToEndAsync(deadline.Token),
            process.StandardError.ReadToEndAsync(deadline.Token)
        );
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync(deadline.Token);
        process.ExitCode.ShouldBe(0, $"{program}: {await errors}");
        return await output;
    }
}
