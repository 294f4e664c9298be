using System.Diagnostics;
using Microsoft.Data.Sqlite;

namespace Coordination.TicketTriage.Tests;

/// <summary>Runs the sample as a process, embedded, with its data in a folder.</summary>
internal static class SampleProgram
{
    /// <summary>Returns the lines that the program has printed.</summary>
    public static async Task<string[]> RunAsync(string folder, string[] arguments)
    {
        var (exitCode, output, errors) = await RunToExitAsync(folder, arguments);
        exitCode.ShouldBe(0, output + errors);
        return output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    public static async Task<(int ExitCode, string Output, string Errors)> RunToExitAsync(
        string folder,
        string[] arguments,
        string? key = null
    )
    {
        var program = Path.Combine(AppContext.BaseDirectory, "TicketTriage.dll");
        var start = new ProcessStartInfo("dotnet", [program, "--data", folder, .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in new[] { "COORDINATION_BROKER", "COORDINATION_DATABASE", "Chat__Endpoint", "Chat__Model", "Chat__ApiKey" })
        {
            start.Environment.Remove(name);
        }

        if (key is not null)
        {
            start.Environment["Chat__ApiKey"] = key;
        }

        using var process = Process.Start(start)!;
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await using var kill = deadline.Token.Register(() => process.Kill());
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, output[0], output[1]);
    }

    /// <summary>Returns the number that a query finds in the program's database.</summary>
    public static long Query(string folder, string sql)
    {
        using var database = new SqliteConnection($"Data Source={Path.Combine(folder, "coordination.db")};Pooling=false");
        database.Open();
        using var query = database.CreateCommand();
        query.CommandText = sql;
        return (long)query.ExecuteScalar()!;
    }
}
