using System.Text.RegularExpressions;

namespace Ordo.Architecture.Tests.Docs;

/// <summary>Extracts links from Markdown pages.</summary>
internal static partial class MarkdownParser
{
    /// <summary>Returns the targets of a page's relative links, without their URL fragments.</summary>
    public static IEnumerable<string> GetRelativeLinks(string page) =>
        LinkRegex()
            .Matches(page)
            .Select(link => link.Groups["target"].Value.Split('#')[0])
            .Where(target => target.Length > 0 && !target.Contains("://", StringComparison.Ordinal));

    [GeneratedRegex(@"\]\((?<target>[^)\s]*)\)", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex LinkRegex();
}
