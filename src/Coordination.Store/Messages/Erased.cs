namespace Coordination.Store;

/// <summary>
/// What erasure leaves in place of content. Only the table <c>erasure</c> says whether a run or ballot was erased, because users can write this
/// text too.
/// </summary>
internal static class Erased
{
    public const string Text = "erased";
}
