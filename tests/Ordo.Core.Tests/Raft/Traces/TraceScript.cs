using System.Text;

namespace Ordo.Raft.Tests.Traces;

/// <summary>
/// A script that consists of blocks separated by empty lines. Each block has comments, commands, a <c>----</c> line and
/// the expected trace.
/// </summary>
internal sealed class TraceScript
{
    private const string ExpectedTraceSeparator = "----";

    private readonly List<(string Input, string Expected)> _inputAndExpectedTraceBlocks = [];

    public TraceScript(string text)
    {
        foreach (var block in text.ReplaceLineEndings("\n").Split("\n\n", StringSplitOptions.RemoveEmptyEntries))
        {
            var lines = block.Trim('\n').Split('\n');
            var separatorIndex = Array.IndexOf(lines, ExpectedTraceSeparator);
            var input = separatorIndex < 0 ? lines : lines[..separatorIndex];
            _inputAndExpectedTraceBlocks.Add(
                (
                    string.Join('\n', input),
                    separatorIndex < 0 ? "" : string.Concat(lines[(separatorIndex + 1)..].Select(l => l + "\n"))
                )
            );
        }
    }

    /// <summary>
    /// Passes the commands of each block to <paramref name="run"/>, and returns the script with the actual traces in
    /// place of the expected ones.
    /// </summary>
    public string RunAndRenderWithActualTraces(Func<IEnumerable<string>, string> run)
    {
        var text = new StringBuilder();
        foreach (var (input, _) in _inputAndExpectedTraceBlocks)
        {
            var commands = input.Split('\n').Where(line => line.Length > 0 && line[0] != '#').ToList();
            text.Append(text.Length > 0 ? "\n" : "").Append(input).Append('\n');
            if (commands.Count > 0)
            {
                text.Append(ExpectedTraceSeparator).Append('\n').Append(run(commands));
            }
        }

        return text.ToString();
    }
}
