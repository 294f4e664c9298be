using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Coordination.Bench.Workloads;

/// <summary>Writes a job as a line to a program, which prints <c>done STARTS</c> at its end, or <c>asks</c> and then waits for a line.</summary>
internal sealed class PipeCaller(Process program) : ICaller
{
    public const string Asks = "asks";
    public const string Ended = "done ";

    public Task<int> CodeAsync(Coding job, Action onQuestion, CancellationToken ct) => RunAsync(job, onQuestion, ct);

    public Task ChatAsync(Line line, CancellationToken ct) => RunAsync(line, () => { }, ct);

    public void Dispose() => program.StandardInput.Dispose();

    private async Task<int> RunAsync(object job, Action onQuestion, CancellationToken ct)
    {
        await program.StandardInput.WriteLineAsync(JsonSerializer.Serialize(job, JsonSerializerOptions.Web).AsMemory(), ct);
        while (await program.StandardOutput.ReadLineAsync(ct) is { } line)
        {
            if (line.StartsWith(Ended, StringComparison.Ordinal))
                return int.Parse(line[Ended.Length..], CultureInfo.InvariantCulture);
            if (line == Asks)
            {
                onQuestion();
                await program.StandardInput.WriteLineAsync("yes".AsMemory(), ct);
            }
            else
            {
                await Console.Error.WriteLineAsync(line.AsMemory(), ct);
            }
        }
        throw new InvalidOperationException("The program ended during a job.");
    }
}
