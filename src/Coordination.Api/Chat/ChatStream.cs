using System.Runtime.CompilerServices;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Follows a turn as the chunks of one assistant's message.</summary>
internal sealed class ChatStream(
    TurnStream turns,
    TurnQueue queue,
    RunClient runs,
    IUnitOfWorkFactory units,
    TimeProvider time,
    ReleaseDefaults? defaults = null
)
{
    private static readonly TimeSpan DetailsInterval = TimeSpan.FromMilliseconds(300);

    private bool MarksMessages => defaults?.MarksChatMessages is true;

    /// <summary>Returns null under the defaults whose pages may validate their own metadata.</summary>
    public object? MetadataOf(string status) => MarksMessages ? new { status } : null;

    /// <param name="conversation">The conversation, which is known to have the turn.</param>
    /// <param name="runId">The turn's run.</param>
    /// <param name="shown">What the page has of the message.</param>
    /// <param name="queued">The turn, if it must first pass earlier ones.</param>
    /// <param name="cancellationToken">Stops following. The turn continues.</param>
    public async IAsyncEnumerable<string> FollowAsync(
        CallerConversation conversation,
        Guid runId,
        IReadOnlyList<UiPart> shown,
        StoredTurn? queued,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        yield return UiChunks.Start(runId, MetadataOf(RunInfo.Running));
        if (queued is not null)
            await queue.PassAllAsync(conversation, queued, cancellationToken);
        var (tool, chunks, text) = (conversation.Tool, new UiChunks(shown), "");
        var reader = new TurnDetails(tool, runId, units);
        var (answers, details, readAt) = (await ReadAsync(reader.AnswersAsync), (IReadOnlyList<UiPart>)[], (long?)null);
        TurnProgress? progress = null;
        await foreach (var happened in turns.FollowAsync(conversation.Caller, tool, runId, cancellationToken))
        {
            IEnumerable<string> next = [];
            switch (happened)
            {
                case TurnEvent.Appended appended:
                    text += appended.Text;
                    break;
                case TurnEvent.Replaced replaced:
                    text = replaced.Text;
                    break;
                case TurnEvent.CaughtUp state:
                    if (readAt is null || (state.Progress != progress && time.GetElapsedTime(readAt.Value) >= DetailsInterval))
                        (progress, details, readAt) = (
                            state.Progress,
                            await ReadAsync(token => reader.PartsAsync(false, state.TextOfChild, token)),
                            time.GetTimestamp()
                        );
                    next = chunks.ChangeTo([
                        .. UiMessage.Of(details, text, answers),
                        .. state.WaitsForStaff && tool.Chat!.StaffWait ? [UiMessage.StaffWait] : (UiPart[])[],
                    ]);
                    break;
                case TurnEvent.Asked asked:
                    var before = await WholeAsync(hasEnded: false, asked.TextOfChild);
                    next =
                    [
                        .. chunks.ChangeTo([.. before, .. asked.Questions.Select(UiMessage.Asking)]),
                        .. chunks.End("tool-calls", null, MetadataOf("asking")),
                    ];
                    break;
                case TurnEvent.Ended { Outcome: var outcome }:
                    text = outcome.Error is not null && MarksMessages ? "" : text;
                    var whole = await WholeAsync(hasEnded: true, _ => "");
                    next =
                    [
                        .. chunks.ChangeTo(outcome.Error is null ? whole : [.. UiMessage.Withdraw(whole)]),
                        .. chunks.End("stop", outcome.Error, MetadataOf(outcome.Status)),
                    ];
                    break;
            }
            foreach (var chunk in next)
                yield return chunk;
        }

        async Task<List<UiPart>> WholeAsync(bool hasEnded, Func<Guid, string> textOfChild) =>
            UiMessage.Of(
                await ReadAsync(token => reader.PartsAsync(hasEnded, textOfChild, token)),
                text,
                await ReadAsync(reader.AnswersAsync)
            );

        Task<T> ReadAsync<T>(Func<CancellationToken, Task<T>> read) =>
            runs.Feeds.DuringOutagesAsync(() => read(cancellationToken), cancellationToken);
    }
}
