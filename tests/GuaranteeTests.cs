using System.Text.RegularExpressions;

namespace Ordo.Tests;

/// <summary>
/// Compares the page of guarantees with <c>tests/guarantees.txt</c>, which lists the tests of each. This file is
/// compiled into every test project, so that each checks the attributes of its own tests.
/// </summary>
[Tier(TestTier.Default)]
[Kind(TestKind.Deterministic)]
public sealed class GuaranteeTests
{
    [Fact]
    public void Every_guarantee_has_tests_that_run_in_CI()
    {
        var assembly = typeof(GuaranteeTests).Assembly;
        var listed = ReadListedTests();
        var projects = Directory.GetDirectories(Repository.GetFullPath("tests"), "*.Tests").Select(Path.GetFileName);
        var inThisProject = listed.Where(test => test.Project == assembly.GetName().Name).Select(test => test.Name);
        var inCi =
            from type in assembly.GetExportedTypes()
            from method in type.GetMethods()
            where TestRun.RunsInCi(type, method)
            let owner = method.DeclaringType!
            select $"{(owner.DeclaringType ?? owner).Name}.{method.Name}";

        Assert.Equal(ReadGuarantees(), listed.Select(test => test.Guarantee).Distinct());
        Assert.Empty(listed.Select(test => test.Project).Except(projects));
        Assert.Empty(inThisProject.Except(inCi));
    }

    /// <summary>Returns the bold sentences that precede the section about what is not guaranteed.</summary>
    private static IEnumerable<string> ReadGuarantees()
    {
        var page = File.ReadAllText(Repository.GetFullPath("docs/reference/guarantees.md")).ReplaceLineEndings(" ");
        var end = page.IndexOf("## What is not guaranteed", StringComparison.Ordinal);
        return Regex
            .Matches(page[..end], @"\*\*(?<text>.+?)[.,]?\*\*", RegexOptions.ExplicitCapture, TimeSpan.FromMinutes(1))
            .Select(match => match.Groups["text"].Value);
    }

    /// <summary>Pairs each indented line with the last line before it that is not indented.</summary>
    private static List<(string Guarantee, string Project, string Name)> ReadListedTests()
    {
        var tests = new List<(string Guarantee, string Project, string Name)>();
        var guarantee = "";
        foreach (var line in File.ReadLines(Repository.GetFullPath("tests/guarantees.txt")))
        {
            if (line.StartsWith(' '))
            {
                var fields = line.Trim().Split(' ', 2);
                tests.Add((guarantee, fields[0], fields[^1]));
            }
            else
            {
                guarantee = line;
            }
        }

        return tests;
    }
}
