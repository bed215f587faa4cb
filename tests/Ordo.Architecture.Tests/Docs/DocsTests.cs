using System.Diagnostics;
using Ordo.Architecture.Tests.Scripts;

namespace Ordo.Architecture.Tests.Docs;

/// <summary>
/// The pages say what is true. That their commands also work, the end-to-end tests show by running them.
/// </summary>
[Collection(Sandbox.Collection)]
public sealed class DocsTests
{
    private static IReadOnlyList<string> Pages { get; } =
    [
        .. Directory
            .GetFiles(Repository.Root, "*.md")
            .Select(page => Path.GetRelativePath(Repository.Root, page))
            .Order(StringComparer.Ordinal),
        .. Repository.FilesBelow(["docs", "src", "systems", "tests", "tools"], "*.md"),
    ];

    private static IEnumerable<string> Commands =>
        Repository
            .FilesBelow(["docs/moving", "systems"], "*.md")
            .Concat(["README.md", "CONTRIBUTING.md", "docs/BENCHMARKS.md"])
            .SelectMany(page => DocCommands.In(Read(page)));

    [Fact]
    public async Task Every_verb_that_the_pages_name_is_one_of_the_executables()
    {
        var listed = DocCommands.VerbsListedBy(await HelpOfTheExecutable());
        Assert.NotEmpty(listed);
        var named = DocCommands.VerbsIn(Commands).ToList();
        Assert.NotEmpty(named);
        Assert.Empty(named.Except(listed));
    }

    [Fact]
    public void Every_link_leads_somewhere()
    {
        var dead =
            from page in Pages
            from target in DocCommands.LinksIn(Read(page))
            where !Leads(page, target)
            select $"{page} → {target}";
        Assert.Empty(dead);
        Assert.True(Leads("README.md", "CONTRIBUTING.md"));
        Assert.False(Leads("README.md", "docs/NOWHERE.md"));
    }

    [Fact]
    public void Every_test_that_a_page_names_is_in_the_linked_file()
    {
        var links = Pages
            .SelectMany(page => TestLinks.In(Read(page)), (page, link) => (Page: page, link.Method, link.Target))
            .ToList();
        Assert.NotEmpty(links);

        var broken =
            from link in links
            let file = Resolve(link.Page, link.Target)
            where !File.Exists(file) || !TestLinks.IsDeclaredIn(File.ReadAllText(file), link.Method)
            select $"{link.Page}: {link.Method} is not in {link.Target}";
        Assert.Empty(broken);
    }

    [Fact]
    public void Test_links_are_read_from_a_page_and_match_only_a_declaration()
    {
        const string page = """
            It survives ([`A_leader_is_replaced`](../tests/A.cs#L7)), says `Not_a_link`.
            See [`ORDO_TOKEN`](B.md), [`get_id`](B.md) and [`Journal`](Journal.cs).
            """;
        const string source = """
                public async Task A_leader_is_replaced() { }
                // public void A_removed_test() { }
            """;
        Assert.Equal([("A_leader_is_replaced", "../tests/A.cs")], TestLinks.In(page));
        Assert.True(TestLinks.IsDeclaredIn(source, "A_leader_is_replaced"));
        Assert.False(TestLinks.IsDeclaredIn(source, "A_leader"));
        Assert.False(TestLinks.IsDeclaredIn(source, "A_removed_test"));
    }

    [Fact]
    public void Commands_verbs_and_links_are_read_from_a_page()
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
        Assert.Equal(commands, DocCommands.In(page));
        Assert.Equal(["up", "next"], DocCommands.VerbsIn(commands));
        Assert.Equal(["docs/A.md"], DocCommands.LinksIn(page));
    }

    [Fact]
    public void Verbs_are_read_from_the_executables_help()
    {
        const string help = """
            Description:
              Ordo

            Usage:
              ordo [command] [options]

            Options:
              --version  Shows the version

            Commands:
              up           Runs a cluster
              next <NAME>  Takes ids
              seq          Sequences

            More text
            """;
        Assert.Equal(["up", "next", "seq"], DocCommands.VerbsListedBy(help));
        Assert.Empty(DocCommands.VerbsListedBy(""));
    }

    private static string Read(string page) => File.ReadAllText(Repository.PathOf(page));

    private static bool Leads(string page, string target) => Path.Exists(Resolve(page, target));

    private static string Resolve(string page, string target) =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Repository.PathOf(page))!, target));

    private static async Task<string> HelpOfTheExecutable()
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "ordo.dll"), "--help"])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var help = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return help;
    }
}
