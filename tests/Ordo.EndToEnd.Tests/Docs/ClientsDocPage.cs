using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Parses <c>docs/guides/clients.md</c>. Each language's section contains a program, the commands that run it, and its
/// output.
/// </summary>
internal static partial class ClientsDocPage
{
    public static string MarkdownFilePath { get; } =
        System.IO.Path.Combine(Repository.Root, "docs", "guides", "clients.md");

    /// <summary>The sections whose programs request IDs.</summary>
    public static IReadOnlyList<LanguageSection> SequenceExampleSections { get; } =
    [.. ParseSections().Where(section => section.ShellCommands.Count > 0 && !IsTopicSection(section))];

    /// <summary>The sections whose programs use topics.</summary>
    public static IReadOnlyList<LanguageSection> TopicExampleSections { get; } =
    [.. ParseSections().Where(IsTopicSection)];

    /// <summary>Returns the page's text, and the same text with its listings refreshed from the source files.</summary>
    public static (string Actual, string Expected) ReadActualAndExpectedText()
    {
        var actual = File.ReadAllText(MarkdownFilePath);
        return (
            actual,
            EmbeddedFileRegex()
                .Replace(actual, match =>
                    match.Groups["prefix"].Value
                    + ReadSourceFile(match.Groups["file"].Value)
                    + match.Groups["suffix"].Value
                )
        );
    }

    private static bool IsTopicSection(LanguageSection section) =>
        section.Language.StartsWith("Messages", StringComparison.Ordinal);

    private static string ReadSourceFile(string name) =>
        File.ReadAllText(System.IO.Path.Combine(Repository.Root, "docs", "guides", name));

    private static IEnumerable<LanguageSection> ParseSections() =>
        from Match sectionMatch in SectionRegex().Matches(ReadActualAndExpectedText().Actual)
        let text = sectionMatch.Groups["text"].Value
        let runMatch = CommandsAndOutputRegex().Match(text)
        let packages = DebianPackagesRegex().Match(text)
        select new LanguageSection(
            sectionMatch.Groups["name"].Value,
            [.. EmbeddedFileRegex().Matches(text).Select(match => match.Groups["file"].Value)],
            packages.Groups["packages"].Value.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries),
            runMatch.Groups["commands"].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            runMatch.Groups["output"].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );

    [GeneratedRegex(
        @"^## (?<name>[^\n]+)\n(?<text>.*?)(?=^## |\z)",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex SectionRegex();

    [GeneratedRegex(
        @"^(?<prefix>\[docs/guides/(?<file>clients/[^\]]+)\]\(\k<file>\)\n\n```\w+\n).*?(?<suffix>^```$)",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex EmbeddedFileRegex();

    [GeneratedRegex(
        @"^```sh\n(?<commands>.*?)^```\n\n```\n(?<output>.*?)^```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex CommandsAndOutputRegex();

    [GeneratedRegex(
        "^Debian: `apt install (?<packages>[^`]+)`",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex DebianPackagesRegex();

    /// <summary>The section for one language.</summary>
    /// <param name="Language">The name of the language, which is the title of the section.</param>
    /// <param name="SourceFilePaths">The listed files, relative to the docs directory.</param>
    /// <param name="DebianPackages">The required Debian packages.</param>
    /// <param name="ShellCommands">The documented commands. The last one runs the program.</param>
    /// <param name="ExpectedOutput">The program's output against a new cluster.</param>
    internal sealed record LanguageSection(
        string Language,
        IReadOnlyList<string> SourceFilePaths,
        IReadOnlyList<string> DebianPackages,
        IReadOnlyList<string> ShellCommands,
        IReadOnlyList<string> ExpectedOutput
    );
}
