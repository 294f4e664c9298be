namespace Coordination.Api;

/// <summary>Selects a page of one requester's runs.</summary>
/// <param name="Requester">The caller, or a schedule that it may read.</param>
/// <param name="Agent">The name of an entry; null for all.</param>
/// <param name="Status">Null for all.</param>
/// <param name="After">The last run of the previous page.</param>
/// <param name="Size">The most runs that the page has.</param>
internal sealed record RunListQuery(string Requester, string? Agent, string? Status, (DateTimeOffset At, Guid Id)? After, int Size)
{
    public static string CursorOf(ToolRun last) => Cursor.Write(last.AcceptedAt, last.Id);

    /// <exception cref="ToolRefusal">The text is not from <see cref="CursorOf"/>.</exception>
    public static (DateTimeOffset At, Guid Id)? PlaceOf(string? cursor)
    {
        try
        {
            return Cursor.Read(cursor, 2, values => (values[0].GetDateTimeOffset().ToUniversalTime(), values[1].GetGuid()));
        }
        catch (Refusal)
        {
            throw new ToolRefusal(RefusalCode.InvalidRequest, "The parameter cursor must be the member next of the previous page.");
        }
    }
}
