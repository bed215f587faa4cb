using System.Text.Json;
using System.Xml.Linq;

namespace Ordo.Architecture.Tests.Docs;

/// <summary>Checks the links in the documentation. The end-to-end tests run the commands.</summary>
public sealed class DocsTests
{
    private static IReadOnlyList<string> MarkdownPagePaths { get; } =
    [
        .. Directory
            .GetFiles(Repository.Root, "*.md")
            .Select(page => Path.GetRelativePath(Repository.Root, page))
            .Order(StringComparer.Ordinal),
        .. Repository.EnumerateFiles(["docs", "integrations", "src", "systems", "tests", "tools"], "*.md"),
    ];

    [Fact]
    public void Every_relative_link_has_an_existing_target()
    {
        var broken =
            from page in MarkdownPagePaths
            from target in MarkdownParser.GetRelativeLinks(ReadMarkdownFile(page))
            where !LinkTargetExists(page, target)
            select $"{page} → {target}";
        Assert.Empty(broken);
        Assert.NotEmpty(MarkdownParser.GetRelativeLinks(ReadMarkdownFile("README.md")));
    }

    [Fact]
    public void Package_READMEs_have_no_relative_links()
    {
        var nuGetPages =
            from path in Repository.EnumerateFiles(["integrations", "src"], "*.csproj")
            let project = XDocument.Load(Repository.GetFullPath(path))
            where project.Descendants("IsPackable").Any(flag => flag.Value == "true")
            let name = project.Descendants("PackageReadmeFile").SingleOrDefault()?.Value ?? "README.md"
            select Path.Combine(Path.GetDirectoryName(path)!, name);
        string[] pages = [.. nuGetPages, "clients/python/README.md", "clients/typescript/README.md"];

        Assert.NotEmpty(nuGetPages);
        Assert.All(pages, page => Assert.Empty(MarkdownParser.GetRelativeLinks(ReadMarkdownFile(page))));
    }

    [Fact]
    public void Scheduled_workflow_runs_every_part_of_the_tests()
    {
        var lines = File.ReadAllLines(Repository.GetFullPath(".github/workflows/all-tests.yml"));

        Assert.All(Enum.GetNames<TestPart>(), part =>
            Assert.Contains($"          - {JsonNamingPolicy.KebabCaseLower.ConvertName(part)}", lines)
        );
    }

    private static string ReadMarkdownFile(string page) => File.ReadAllText(Repository.GetFullPath(page));

    private static bool LinkTargetExists(string page, string target) => Path.Exists(ResolveLink(page, target));

    private static string ResolveLink(string page, string target) =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Repository.GetFullPath(page))!, target));
}
