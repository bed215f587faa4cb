using System.CommandLine;
using System.Text;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Commands;

/// <summary>Reads and prints the data of a node or a message without changing a byte.</summary>
internal static class RawData
{
    public const string StandardInputName = "-";

    /// <param name="subject">What the file contains, such as "the data".</param>
    public static Option<string> CreateFileOption(string subject) =>
        new("--file")
        {
            Description = $"Read {subject} from this file, or from standard input if FILE is '-'.",
            HelpName = "FILE",
            CustomParser = CliOptions.CreateValidatingParser(static file =>
                string.IsNullOrEmpty(file) ? "--file must not be empty" : null
            ),
        };

    /// <param name="limit">Completes the error "The data exceeds".</param>
    /// <exception cref="CommandException">The file is too large.</exception>
    public static ReadOnlyMemory<byte> ReadFile(string file, int maxBytes, string limit)
    {
        using var input = file == StandardInputName ? Console.OpenStandardInput() : File.OpenRead(file);
        var buffer = new byte[maxBytes + 1];
        var length = input.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        return length <= maxBytes
            ? buffer.AsMemory(0, length)
            : throw new CommandException($"The data exceeds {limit}.");
    }

    /// <summary>A file or a pipe receives the exact bytes, and a terminal receives harmless text.</summary>
    public static void Print(ReadOnlySpan<byte> data)
    {
        if (Console.IsOutputRedirected)
        {
            using var output = StandardOutput.OpenStream();
            output.Write(data);
            return;
        }

        // Another user may have written the data, so it must not be able to control the terminal.
        using var text = new StringReader(Encoding.UTF8.GetString(data));
        while (text.ReadLine() is { } line)
        {
            Console.Out.WriteLine(LineSanitizer.Sanitize(line));
        }
    }
}
