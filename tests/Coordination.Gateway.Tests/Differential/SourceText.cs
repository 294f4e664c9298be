using System.Text;

namespace Coordination.Gateway.Tests.Differential;

/// <summary>
/// Writes a program as the body of a function of <c>ctx</c>, <c>target</c> and <c>out</c>. The other names are those of
/// the SDK's program <c>differential</c>.
/// </summary>
internal abstract class SourceText
{
    private readonly StringBuilder text = new();
    private readonly Stack<string> loops = new();
    private int depth;
    private int last;

    /// <summary>The variables of the enclosing loops.</summary>
    protected IEnumerable<string> Loops => loops.Reverse();

    public static string Of(string sdk, Statement[] program)
    {
        SourceText source = sdk == "python" ? new PythonText() : new TypeScriptText();
        source.Write(program);
        return source.text.ToString();
    }

    /// <summary>Every fifth effect is irreversible, so that most programs survive a crash without a person.</summary>
    protected static string ClassOf(int n) => n % 5 == 4 ? "irreversible" : "keyed";

    protected void Line(string line) => text.Append(' ', depth * 4).Append(line).Append('\n');

    protected void Indented(Action write)
    {
        depth++;
        write();
        depth--;
    }

    protected void Block(Statement[] statements) => Indented(() => Write(statements));

    protected void LoopBody(string variable, Statement[] statements)
    {
        loops.Push(variable);
        Block(statements);
        loops.Pop();
    }

    /// <summary>Writes a statement. <paramref name="name"/> is unique in the program.</summary>
    protected abstract void Write(Statement statement, string name);

    /// <summary>Writes a durable sleep, which suspends the step.</summary>
    protected abstract void Suspend();

    private void Write(Statement[] statements)
    {
        foreach (var statement in statements)
        {
            Write(statement, $"s{++last}");
            if (statement.Body.Length == 0)
                Suspend();
        }

        if (statements.Length == 0)
            Suspend();
    }
}
