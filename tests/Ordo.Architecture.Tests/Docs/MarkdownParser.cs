using System.Text.RegularExpressions;

namespace Ordo.Architecture.Tests.Docs;

/// <summary>Extracts shell commands and links from Markdown pages.</summary>
internal static partial class MarkdownParser
{
    /// <summary>Returns the lines of the <c>sh</c> blocks, without comments and empty lines.</summary>
    public static IEnumerable<string> GetShellCommands(string page) =>
        ShellBlockRegex()
            .Matches(page.ReplaceLineEndings("\n"))
            .SelectMany(block => block.Groups["body"].Value.Split('\n'))
            .Select(line => ShellCommentRegex().Replace(line, "").Trim())
            .Where(line => line.Length > 0);

    /// <summary>Returns the distinct command names that follow <c>./ordo</c>.</summary>
    public static IEnumerable<string> GetOrdoCommandNames(IEnumerable<string> commands) =>
        commands
            .SelectMany(command => OrdoCommandRegex().Matches(command))
            .Select(match => match.Groups["command"].Value)
            .Distinct(StringComparer.Ordinal);

    /// <summary>Returns the command names that the CLI's help lists.</summary>
    public static IReadOnlyList<string> GetCommandNamesFromHelp(string help)
    {
        var sections = HelpCommandsSectionRegex().Matches(help.ReplaceLineEndings("\n"));
        var entries = string.Concat(sections.Select(section => section.Groups["body"].Value));
        return [.. HelpCommandEntryRegex().Matches(entries).Select(entry => entry.Groups["command"].Value)];
    }

    /// <summary>Returns the targets of a page's relative links, without their URL fragments.</summary>
    public static IEnumerable<string> GetRelativeLinks(string page) =>
        LinkRegex()
            .Matches(page)
            .Select(link => link.Groups["target"].Value.Split('#')[0])
            .Where(target => target.Length > 0 && !target.Contains("://", StringComparison.Ordinal));

    [GeneratedRegex(
        @"^```sh\n(?<body>.*?)^```",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex ShellBlockRegex();

    [GeneratedRegex(@"(^|\s)#.*$", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex ShellCommentRegex();

    [GeneratedRegex(@"(^|[\s(])\./ordo +(?<command>[a-z]+)", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex OrdoCommandRegex();

    [GeneratedRegex(
        @"^(Data|Operations|Tools):\n(?<body>( .*\n?)*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex HelpCommandsSectionRegex();

    [GeneratedRegex(
        @"^ {1,4}(?<command>[a-z]+)\b",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex HelpCommandEntryRegex();

    [GeneratedRegex(@"\]\((?<target>[^)\s]*)\)", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex LinkRegex();
}
