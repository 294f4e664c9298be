using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>A page whose long commands are typed one block after the other, none left out.</summary>
internal sealed class PageInHand(string page, ShellKind shell = ShellKind.Bash)
{
    private readonly Queue<ManualBlock> left = new(
        ManualBlock.Of(page).Where(block => block.Mark is ManualBlock.LongCommands or ManualBlock.LongSession)
    );

    /// <summary>The next block.</summary>
    /// <param name="containing">What it is known by: so that a new one before it is noticed.</param>
    public string Next(string containing)
    {
        var block = left.Dequeue();
        block.Text.ShouldContain(containing, Case.Sensitive, $"{block.Place} is new: type it in its test");
        return block.For(shell);
    }

    /// <summary>Blocks that another test types.</summary>
    public void Skip(params string[] containing)
    {
        foreach (var text in containing)
            Next(text);
    }

    /// <summary>The content of a file that the page shows.</summary>
    public string File(string name) => ManualBlock.Of(page).First(block => block.FileName == name).Text;

    public void ShouldBeDone() => left.Select(block => $"{block.Place} is typed by no test").ShouldBeEmpty();
}
