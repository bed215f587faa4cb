namespace Ordo.EndToEnd.Tests.Upgrades;

/// <summary>Goes back to the previous release after the feature level has risen, with the runbook's steps.</summary>
[Part(TestPart.Deployment)]
public sealed class RollbackTests
{
    private const string Next = "next inv --series A --date";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Sequence_that_was_trimmed_after_the_upgrade_resumes_and_repeats_no_number()
    {
        var previous = (await OlderVersionBuild.GetOrBuildAsync()).ExecutablePath;
        var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster => cluster.ExecutablePath = previous);
        await using var member = new RetiringMember(cluster);
        await RunAllAsync(
            "seq create inv --format {series}/{yyyy}/{MM}/{id} --period year",
            $"{Next} 2022-05-01",
            "backup before.backup"
        );

        await cluster.GetMemberProcess(1).TerminateAndWaitAsync();
        cluster.SetMemberExecutable(Repository.OrdoExecutablePath, 1);
        await member.StartMemberAsync();
        await Eventually.TrueAsync("the feature level has risen", async () =>
            (await member.Http.SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson.GetProperty("featureLevel").GetInt32()
            > 1
        );
        int[] trimmedYears = [2021, 2022, 2023, 2024, 2025];
        await RunAllAsync([.. trimmedYears.Select(year => $"{Next} {year}-05-01")]);
        await RunAllAsync(
            "seq advance inv --after A/2023/06/5 --reason import --yes",
            "seq void inv A/2023/??/3 --reason jam",
            $"{Next} 2026-05-01 --count 2",
            "seq void inv A/2026/05/2 --reason jam",
            "seq advance inv --after A/2026/06/5 --reason import --yes",
            "seq void inv A/2026/??/4 --reason jam",
            "seq close inv --through 2025",
            "seq trim inv --through 2025 --yes",
            "seq export-voids voids.json"
        );

        Directory.Delete(await member.RetireAsync(), recursive: true);
        cluster.SetMemberExecutable(previous, 1);
        string[] restore = ["restore", "before.backup", "--config", "ordo.json"];
        (await TestChildProcess.RunAsync(cluster.WorkingDirectory, previous, restore)).AssertSuccess();
        await member.StartMemberAsync();
        string[] rows = ["inv,A/2022/05/1", "inv,A/2026/05/1"];
        var tooManySeries = Enumerable.Range(0, 12_000).Select(index => $"inv,S{index}/2026/05/1");
        var overLimit = await member.ResumeAsync([.. rows, .. tooManySeries], "--dry-run");
        var incomplete = await member.ResumeAsync(rows, "--voids voids.json");
        (await member.RunAsync($"{Next} 2026-05-01")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "suspended");
        var export = await File.ReadAllTextAsync(member.GetPath("voids.json"), Token);
        await File.WriteAllTextAsync(
            member.GetPath("voids.json"),
            export.Replace("??", "01", StringComparison.Ordinal),
            Token
        );
        var plan = (await member.ResumeAsync(rows, "--voids voids.json --dry-run")).AssertSuccess();
        var run = (await member.ResumeAsync(rows, "--voids voids.json")).AssertSuccess();
        var repeated = (await member.ResumeAsync(rows, "--voids voids.json")).AssertSuccess();

        Assert.Contains("more than 10000 series", overLimit.ErrorLines[0], StringComparison.Ordinal);
        Assert.Contains("A/2026/??/4 cannot be voided again", incomplete.ErrorLines[0], StringComparison.Ordinal);
        Assert.Contains("A/2023/??/3 cannot be voided again", incomplete.ErrorLines[1], StringComparison.Ordinal);
        Assert.Contains(plan, line => line.Contains("periods 2021 to 2025 will be closed", StringComparison.Ordinal));
        Assert.Equal("Resumed 1 sequence and new names. Voided 3 numbers again.", run[^1]);
        Assert.Equal("Nothing changed.", repeated[^1]);
        Assert.Equal(["A/2026/05/6"], (await member.RunAsync($"{Next} 2026-05-01")).AssertSuccess());
        foreach (var year in trimmedYears)
        {
            (await member.RunAsync($"{Next} {year}-05-01")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "closed");
        }

        async Task RunAllAsync(params string[] commands)
        {
            foreach (var command in commands)
            {
                (await member.RunAsync(command)).AssertSuccess();
            }
        }
    }
}
