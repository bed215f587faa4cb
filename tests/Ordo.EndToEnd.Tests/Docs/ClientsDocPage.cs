using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Parses <c>docs/guides/clients.md</c>. Each language's section has an excerpt of a program, the commands that run
/// it, and its output.
/// </summary>
internal static partial class ClientsDocPage
{
    public static string MarkdownFilePath { get; } =
        System.IO.Path.Combine(Repository.Root, "docs", "guides", "clients.md");

    /// <summary>The sections that have a program in <c>docs/guides/clients</c>.</summary>
    public static IReadOnlyList<LanguageSection> Sections { get; } =
    [.. ParseSections().Where(section => section.ShellCommands.Count > 0)];

    private static IEnumerable<LanguageSection> ParseSections() =>
        from Match sectionMatch in SectionRegex().Matches(File.ReadAllText(MarkdownFilePath))
        let text = sectionMatch.Groups["text"].Value
        let runMatch = CommandsAndOutputRegex().Match(text)
        let excerpt = ExcerptRegex().Match(text)
        let packages = DebianPackagesRegex().Match(text)
        select new LanguageSection(
            sectionMatch.Groups["name"].Value,
            Repository.GetFullPath(excerpt.Groups["file"].Value),
            [.. excerpt.Groups["code"].Value.Split('\n', StringSplitOptions.TrimEntries).Except(["// …"])],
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
        @"\[(?<file>docs/guides/clients/[^\]]+)\]\S+\n\n```\w+\n(?<code>.*?)^```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex ExcerptRegex();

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
    /// <param name="SourceFile">The full path of the program.</param>
    /// <param name="Excerpt">The lines of the program that the page shows, without their indentation.</param>
    /// <param name="DebianPackages">The required Debian packages.</param>
    /// <param name="ShellCommands">The documented commands. The last one runs the program.</param>
    /// <param name="ExpectedOutput">The program's output against a new cluster.</param>
    internal sealed record LanguageSection(
        string Language,
        string SourceFile,
        IReadOnlyList<string> Excerpt,
        IReadOnlyList<string> DebianPackages,
        IReadOnlyList<string> ShellCommands,
        IReadOnlyList<string> ExpectedOutput
    );
}
