using System.Text.RegularExpressions;

namespace Ordo.Architecture.Tests.Docs;

/// <summary>Finds the links from a Markdown page to the tests that verify its claims.</summary>
internal static partial class MarkdownTestLinkParser
{
    /// <summary>
    /// Returns the links whose text is a test name in backticks. A test name starts with a capital letter and contains
    /// underscores and lowercase letters, unlike names such as <c>ORDO_TOKEN</c> and <c>get_id</c>.
    /// </summary>
    public static IEnumerable<(string Method, string Target)> FindLinksToTests(string page) =>
        LinkRegex()
            .Matches(page)
            .Select(link => (Method: link.Groups["method"].Value, Target: link.Groups["target"].Value))
            .Where(link => link.Method.Any(char.IsLower));

    /// <summary>Checks whether C# source code declares a public test method with exactly this name.</summary>
    public static bool DeclaresTestMethod(string source, string method) =>
        TestMethodDeclarationRegex().Matches(source).Any(declaration => declaration.Groups["method"].Value == method);

    [GeneratedRegex(
        @"\[`(?<method>[A-Z]\w*_\w+)`\]\((?<target>[^)#\s]*)[^)]*\)",
        RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex LinkRegex();

    [GeneratedRegex(
        @"^ *public (async )?(void|Task|ValueTask) (?<method>\w+)\(",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex TestMethodDeclarationRegex();
}
