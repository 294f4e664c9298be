using System.Text;

namespace Coordination;

/// <summary>Makes the process's streams independent of the locale and the code page. The command and the sample TicketTriage compile it.</summary>
internal static class StandardStreams
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Files and pipes get UTF-8 with LF. A Windows console gets UTF-16, which leaves the code page that it shares with the shell as it is.</summary>
    public static void UseUnicode()
    {
        var ofConsole = OperatingSystem.IsWindows() ? Encoding.Unicode : Utf8;
        if (!Console.IsInputRedirected)
            Console.InputEncoding = ofConsole;
        if (!Console.IsOutputRedirected || !Console.IsErrorRedirected)
            Console.OutputEncoding = ofConsole;
        if (Console.IsOutputRedirected)
            Console.SetOut(WriterOf(Console.OpenStandardOutput()));
        if (Console.IsErrorRedirected)
            Console.SetError(WriterOf(Console.OpenStandardError()));
    }

    private static StreamWriter WriterOf(Stream stream) => new(stream, Utf8) { AutoFlush = true, NewLine = "\n" };
}
