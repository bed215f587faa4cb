using System.Text;
using Ordo.Primitives;

namespace Ordo.CommandLine;

/// <summary>Escapes <see cref="InvisibleCharacters"/> in all text that a program prints.</summary>
/// <remarks>
/// No command can then forget to escape text from a file, a token or another user. An escape such as <c>\u202e</c> is
/// also valid in a JSON string, where it keeps the exact value. Tabs and line endings pass, so use
/// <see cref="LineSanitizer"/> for text that may contain them and must stay on one line.
/// </remarks>
public sealed class EscapingWriter(TextWriter output) : TextWriter(output.FormatProvider)
{
    public override Encoding Encoding => output.Encoding;

    public override void Write(char value) => Write([value]);

    public override void Write(string? value) => output.Write(InvisibleCharacters.Escape(value ?? ""));

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(ReadOnlySpan<char> buffer) => Write(buffer.ToString());

    public override void WriteLine(string? value) => output.WriteLine(InvisibleCharacters.Escape(value ?? ""));

    public override void Flush() => output.Flush();

    // The base class would start a task on the thread pool for each line.
    public override Task WriteAsync(string? value) => RunInline(Write, value);

    public override Task WriteLineAsync(string? value) => RunInline(WriteLine, value);

    protected override void Dispose(bool disposing)
    {
        output.Flush();
        base.Dispose(disposing);
    }

    private static Task RunInline(Action<string?> write, string? value)
    {
        write(value);
        return Task.CompletedTask;
    }
}
