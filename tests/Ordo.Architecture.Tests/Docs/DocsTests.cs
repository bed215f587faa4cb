using System.Xml.Linq;
using Ordo.Architecture.Tests.Scripts;

namespace Ordo.Architecture.Tests.Docs;

/// <summary>Checks the links and command names in the documentation. The end-to-end tests run the commands.</summary>
[Collection(ScriptSandbox.SerialProcessTestCollectionName)]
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

    private static IEnumerable<string> DocumentedShellCommands =>
        Repository
            .EnumerateFiles(["docs/guides/migration", "systems"], "*.md")
            .Concat(["README.md", "CONTRIBUTING.md", "docs/reference/benchmarks.md", "docs/tutorials/command-line.md"])
            .SelectMany(page => MarkdownParser.GetShellCommands(ReadMarkdownFile(page)));

    [Fact]
    public async Task Every_documented_command_exists_in_the_CLI()
    {
        var listed = MarkdownParser.GetCommandNamesFromHelp(await GetCliHelpAsync());
        Assert.NotEmpty(listed);
        var documented = MarkdownParser.GetOrdoCommandNames(DocumentedShellCommands).ToList();
        Assert.NotEmpty(documented);

        // The ./ordo script passes `systems` to another program.
        Assert.Equal(["systems"], documented.Except(listed));
    }

    [Fact]
    public void Every_relative_link_has_an_existing_target()
    {
        var broken =
            from page in MarkdownPagePaths
            from target in MarkdownParser.GetRelativeLinks(ReadMarkdownFile(page))
            where !LinkTargetExists(page, target)
            select $"{page} → {target}";
        Assert.Empty(broken);
        Assert.True(LinkTargetExists("README.md", "CONTRIBUTING.md"));
        Assert.False(LinkTargetExists("README.md", "docs/NOWHERE.md"));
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
    public void Every_linked_test_is_declared_in_the_linked_file()
    {
        var links = MarkdownPagePaths
            .SelectMany(
                page => MarkdownTestLinkParser.FindLinksToTests(ReadMarkdownFile(page)),
                (page, link) => (Page: page, link.Method, link.Target)
            )
            .ToList();
        Assert.NotEmpty(links);

        var broken =
            from link in links
            let file = ResolveLink(link.Page, link.Target)
            where !File.Exists(file) || !MarkdownTestLinkParser.DeclaresTestMethod(File.ReadAllText(file), link.Method)
            select $"{link.Page}: {link.Method} is not in {link.Target}";
        Assert.Empty(broken);
    }

    [Fact]
    public void Test_links_are_parsed_and_match_only_declarations()
    {
        const string page = """
            It survives ([`A_leader_is_replaced`](../tests/A.cs#L7)), says `Not_a_link`.
            See [`ORDO_TOKEN`](B.md), [`get_id`](B.md) and [`Journal`](Journal.cs).
            """;
        const string source = """
                public async Task A_leader_is_replaced() { }
                // public void A_removed_test() { }
            """;
        Assert.Equal([("A_leader_is_replaced", "../tests/A.cs")], MarkdownTestLinkParser.FindLinksToTests(page));
        Assert.True(MarkdownTestLinkParser.DeclaresTestMethod(source, "A_leader_is_replaced"));
        Assert.False(MarkdownTestLinkParser.DeclaresTestMethod(source, "A_leader"));
        Assert.False(MarkdownTestLinkParser.DeclaresTestMethod(source, "A_removed_test"));
    }

    [Fact]
    public void Parses_shell_lines_command_names_and_links_from_Markdown()
    {
        const string page = """
            Text with `./ordo nothing`, [a page](docs/A.md#part), [a site](https://example.org) and [a place](#here).
            ```sh
            # first
            ./ordo up                # three members
            curl -d '' localhost:7410/v1/sequences/invoices/next

            (cd /tmp && ./ordo next invoices --count 5)
            ```
            ```
            ./ordo output
            ```
            """;
        string[] commands =
        [
            "./ordo up",
            "curl -d '' localhost:7410/v1/sequences/invoices/next",
            "(cd /tmp && ./ordo next invoices --count 5)",
        ];
        Assert.Equal(commands, MarkdownParser.GetShellCommands(page));
        Assert.Equal(["up", "next"], MarkdownParser.GetOrdoCommandNames(commands));
        Assert.Equal(["docs/A.md"], MarkdownParser.GetRelativeLinks(page));
    }

    [Fact]
    public void Parses_command_names_from_help_output()
    {
        const string help = """
            Description:
              Ordo

            Usage:
              ordo [command] [options]

            Options:
              --version  Shows the version

            Data:
              up           Runs a cluster
              next <NAME>  Takes ids
              seq          Sequences

            More text
            """;
        Assert.Equal(["up", "next", "seq"], MarkdownParser.GetCommandNamesFromHelp(help));
        Assert.Empty(MarkdownParser.GetCommandNamesFromHelp(""));
    }

    private static string ReadMarkdownFile(string page) => File.ReadAllText(Repository.GetFullPath(page));

    private static bool LinkTargetExists(string page, string target) => Path.Exists(ResolveLink(page, target));

    private static string ResolveLink(string page, string target) =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Repository.GetFullPath(page))!, target));

    private static async Task<string> GetCliHelpAsync()
    {
        var result = await TestChildProcess.RunAsync(AppContext.BaseDirectory, "dotnet", ["ordo.dll", "--help"]);
        return string.Join('\n', result.AssertSuccess());
    }
}
