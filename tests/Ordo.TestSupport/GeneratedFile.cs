using System.Text;

namespace Ordo.TestSupport;

/// <summary>Checks committed files that are generated from the code. <c>ORDO_REWRITE=1</c> updates them.</summary>
public static class GeneratedFile
{
    private const string StartMarker = "<!-- Generated from the code. See CONTRIBUTING.md. -->\n\n";
    private const string EndMarker = "\n<!-- End of the generated text. -->";

    /// <summary>Asserts that a file of the repository has the given text.</summary>
    public static void AssertUpToDate(string relativePath, string text)
    {
        var path = Repository.GetFullPath(relativePath);
        if (Environment.GetEnvironmentVariable("ORDO_REWRITE") == "1")
        {
            File.WriteAllText(path, text);
        }

        Assert.True(File.ReadAllText(path) == text, $"{relativePath} is outdated. Run this test with ORDO_REWRITE=1.");
    }

    /// <summary>Asserts that the marked section of a Markdown page has the given text.</summary>
    public static void AssertSectionUpToDate(string relativePath, string text)
    {
        var parts = File.ReadAllText(Repository.GetFullPath(relativePath))
            .Split([StartMarker, EndMarker], StringSplitOptions.None);
        Assert.True(parts.Length == 3, $"{relativePath} must have exactly one generated section.");
        AssertUpToDate(relativePath, parts[0] + StartMarker + text + EndMarker + parts[2]);
    }

    /// <summary>Returns a Markdown table. The cells are Markdown too, and may contain line breaks and bars.</summary>
    public static string FormatTable(string[] headings, IEnumerable<string[]> rows)
    {
        var table = new StringBuilder();
        foreach (var row in rows.Prepend([.. headings.Select(_ => "---")]).Prepend(headings))
        {
            var cells = row.Select(cell => cell.ReplaceLineEndings(" ").Replace("|", @"\|", StringComparison.Ordinal));
            table.Append("| ").AppendJoin(" | ", cells).Append(" |\n");
        }

        return table.ToString();
    }

    /// <summary>Converts plain text to Markdown, in which some characters would start emphasis or HTML.</summary>
    public static string Escape(string? text) =>
        string.Concat((text ?? "").Select(character => character is '*' or '<' ? $@"\{character}" : $"{character}"));
}
