using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;

namespace Coordination.TestHost.Tests.Differential;

/// <summary>The oracle: a context that only calls its functions. It has the signatures of <see cref="AgentContext"/>, so one source compiles for both.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Performance",
    "CA1822",
    Justification = "The generated source calls these on an instance."
)]
public sealed class PlainContext(World world, BankDb injected)
{
    public const string Answer = "yes";

    public Task<T> Effect<T>(EffectTool tool, object? args, Func<string, CancellationToken, Task<T>> call) =>
        Read(tool.Name, args, token => call($"{Guid.NewGuid()}", token));

    public Task Effect(EffectTool tool, object? args, Func<string, CancellationToken, Task> call) =>
        call($"{Guid.NewGuid()}", CancellationToken.None);

    public async Task<T> Read<T>(string name, object? args, Func<CancellationToken, Task<T>> call)
    {
        try
        {
            return await call(CancellationToken.None);
        }
        catch (Exception error)
        {
            throw new EffectFailure(
                new RecordedError(RecordedError.Describe(error), false),
                name,
                "NON_RETRYABLE",
                false,
                null,
                error.Message
            );
        }
    }

    public async Task Transaction<TDb>(EffectTool tool, object? args, Func<TDb, CancellationToken, Task> write)
        where TDb : DbContext
    {
        await using var db = world.Open();
        await write((TDb)(DbContext)db, CancellationToken.None);
        await db.SaveChangesAsync();
        // The injected context's copies are stale now. Saving one would lose this update, which the engine need not reproduce.
        injected.ChangeTracker.Clear();
    }

    public async Task<string> CallAsync(string name, AgentContract<Errand, string> agent, Errand errand)
    {
        await (errand.Pays ? world.ActAsync(errand.Name, null, Fault.None) : Task.CompletedTask);
        return errand.Fails ? throw new RunFailure(name, new RunInfo { RunId = Guid.Empty, Status = RunInfo.Failed }) : errand.Name;
    }

    public void AcceptStandingActs(string name) { }

    public T Kept<T>(string name, T otherwise) => otherwise;

    public Task KeepAsync<T>(string name, T value) => Task.CompletedTask;

    public Task SleepAsync(TimeSpan duration) => Task.CompletedTask;

    public Task<string> AskPersonAsync(string questionId, PersonQuestion<string> question) => Task.FromResult(Answer);

    public IDisposable? Branch(string name) => null;
}
