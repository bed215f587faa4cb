namespace Ordo.TestSupport;

/// <summary>Extracts shell commands from a Markdown page.</summary>
public static class MarkdownGuide
{
    private const string CodeFence = "```";
    private const string ShellBlockStart = "```sh";

    /// <summary>
    /// The first line of a Markdown code block that starts servers. Such commands do not exit on their own.
    /// </summary>
    private const string LongRunningShellBlockStart = "```sh server";

    /// <summary>Returns the lines of all shell blocks in order.</summary>
    /// <param name="page">The path of the page, relative to the repository root.</param>
    public static IReadOnlyList<(string Line, bool IsServer)> ReadShellCommands(string page)
    {
        var commands = new List<(string Line, bool IsServer)>();
        string? block = null;
        foreach (var line in File.ReadLines(Path.Combine(Repository.Root, page)))
        {
            if (line.StartsWith(CodeFence, StringComparison.Ordinal))
            {
                block = block is null ? line : null;
            }
            else if (block is ShellBlockStart or LongRunningShellBlockStart)
            {
                commands.Add((line, block == LongRunningShellBlockStart));
            }
        }

        return commands;
    }
}
