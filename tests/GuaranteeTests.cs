using System.Text.RegularExpressions;

namespace Ordo.Tests;

/// <summary>
/// This file is compiled into every test project, so that each checks the attributes of its own tests.
/// </summary>
[Tier(TestTier.Default)]
[Kind(TestKind.Deterministic)]
public sealed class GuaranteeTests
{
    [Fact]
    public void Every_test_that_a_guarantee_cites_runs_in_CI()
    {
        var project = typeof(GuaranteeTests).Assembly;
        var page = File.ReadAllText(Repository.GetFullPath("docs/reference/guarantees.md"));
        var link = $@"\[(?<text>[^\]]+)\]\(\.\./\.\./tests/{project.GetName().Name}/(\w+/)*(?<class>\w+)";
        var cited = Regex
            .Matches(page, link, RegexOptions.ExplicitCapture, TimeSpan.FromMinutes(1))
            .Select(match => $"{match.Groups["class"]}.{match.Groups["text"].Value.Trim('`')}");
        var inCi =
            from type in project.GetExportedTypes()
            from method in type.GetMethods()
            where TestRun.RunsInCi(type, method)
            let owner = method.DeclaringType!
            select $"{(owner.DeclaringType ?? owner).Name}.{method.Name}";

        Assert.Empty(cited.Except(inCi));
    }
}
