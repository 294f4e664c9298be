using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// Who has asked for the run.
public abstract partial class AgentContext
{
    /// <summary>
    /// The authenticated caller of the run, or of the run at the top of its tree. It is the same in every replay. Null for a run without a caller,
    /// such as a scheduled or detached one, and in a vote.
    /// </summary>
    public RunCaller? Caller { get; init; }

    /// <summary>The further members of a chat page's request. The page has written them, so they are as untrusted as the user's text.</summary>
    public JsonElement? RequestBody { get; init; }
}
