using System.Collections.Concurrent;

namespace Coordination.Monitor.Browser.Tests.Driving;

/// <summary>
/// Tabs that tests have left, as new: the next test goes on with one. Starting a page's process and reading its scripts for the first time costs more than what most
/// tests look at.
/// </summary>
internal sealed class IdleTabs
{
    private readonly ConcurrentBag<Tab> tabs = [];

    public Tab? Take() => tabs.TryTake(out var tab) && tab.Page is { IsClosed: false } ? tab : null;

    public void Add(Tab tab) => tabs.Add(tab);
}
