using System.Text.RegularExpressions;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Readme;

/// <summary>Checks that the samples and options in the package's README match the code.</summary>
public sealed partial class ReadmeTests
{
    private static readonly string ReadmeText = File.ReadAllText(
        Path.Combine(Repository.Root, "src", "Ordo.Client", "README.md")
    );

    [Theory]
    [InlineData("src/Ordo.Client/README.md", "ReadmeSamples.cs")]
    [InlineData("docs/guides/consumers.md", "ConsumersGuideSamples.cs")]
    [InlineData("docs/guides/locks.md", "LocksGuideSamples.cs")]
    [InlineData("docs/guides/tree.md", "TreeGuideSamples.cs")]
    public void Code_blocks_match_the_compiled_samples(string page, string samplesFile)
    {
        var markdown = File.ReadAllText(Repository.GetFullPath(page));
        var source = File.ReadAllText(
            Path.Combine(Repository.Root, "tests", "Ordo.Client.Tests", "Readme", samplesFile)
        );
        var compiled = CSharpRegionRegex().Matches(source).Select(region => Dedent(region.Groups["code"].Value));
        var documented = CodeBlockRegex().Matches(markdown).Select(block => block.Groups["code"].Value);
        Assert.Equal(compiled, documented);
    }

    [Fact]
    public void Options_table_lists_every_option_with_its_default()
    {
        var defaults = new OrdoClientOptions();
        var options = Hosting.OptionBindingTests.ConfigurableOptions.Select(option =>
            (option.Name, FormatOptionDefaultValue(option.GetValue(defaults)))
        );
        var table = OptionsTableRowRegex()
            .Matches(ReadmeText)
            .Select(row => (row.Groups["name"].Value, row.Groups["value"].Value));
        Assert.Equal(options, table);
    }

    [Fact]
    public async Task Samples_run_against_a_fake_cluster()
    {
        await using var harness = await ClientHarness.StartAsync();
        var orders = harness.Client.GetSequence("orders");

        Assert.Equal(1, await ReadmeSamples.HandleFailuresAsync(orders, "order-4711"));
        Assert.Equal(2, await orders.NextAsync(TestContext.Current.CancellationToken));
    }

    private static string FormatOptionDefaultValue(object? value) =>
        value switch
        {
            TimeSpan time => $"{time.TotalSeconds} s",
            IList<string> { Count: 0 } => "none",
            _ => value?.ToString() ?? "none",
        };

    private static string Dedent(string code)
    {
        var lines = code.Split('\n');
        var indent = lines.Where(line => line.Trim().Length > 0).Min(line => line.Length - line.TrimStart().Length);
        return string.Join('\n', lines.Select(line => line.Length < indent ? line.Trim() : line[indent..]));
    }

    [GeneratedRegex(
        @"^ *#region [^\n]*\n(?<code>.*?)^ *#endregion$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex CSharpRegionRegex();

    [GeneratedRegex(
        @"^```csharp\n(?<code>.*?)^```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex CodeBlockRegex();

    [GeneratedRegex(
        @"^\| `Ordo:(?<name>\w+)` \| (?<value>[^|]+) \|",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex OptionsTableRowRegex();
}
