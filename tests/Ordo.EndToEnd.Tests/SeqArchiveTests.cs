using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests <c>ordo seq archive</c>, including runs that are repeated, killed or concurrent.</summary>
public sealed class SeqArchiveTests(SharedMember shared) : IAsyncLifetime
{
    private readonly string _name = SharedMember.CreateUniqueName();
    private OrdoUpCluster _cluster = null!;
    private OrdoUpCluster? _ownCluster;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    /// <summary>Archives the test's sequence in a directory with the same name.</summary>
    private string Archive => $"seq archive {_name} --to {_name} --close-before 2026-01-01";

    private string SequenceDirectory => Path.Combine(_cluster.WorkingDirectory, _name, _name);

    public async ValueTask InitializeAsync() => _cluster = await shared.GetClusterAsync();

    public ValueTask DisposeAsync() => _ownCluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task All_sequences_are_closed_and_archived_once()
    {
        const string command = "seq archive --all --to archive --close-before 2026-01-01";
        await UseOwnClusterAsync();
        await RunAsync("seq create invoices --format {yyyy}-{id} --period year");
        await RunAsync("next invoices --date 2025-12-31 --count 2");
        await RunAsync("next invoices --date 2026-01-01");
        await RunAsync("seq create Shop:1 --format {yyyy}-{id} --period year --year-start 04-01");
        await RunAsync("next Shop:1 --date 2025-03-31");
        await RunAsync("next Shop:1 --date 2025-04-01");
        await RunAsync("seq create tickets --format T{id}");
        await RunAsync("next tickets --date 2025-01-01");
        await RunAsync("next plain");
        const string skipped =
            "skipped tickets: It has no periods. To archive its numbers, "
            + "run 'ordo seq register tickets --archive FILE'.";

        Assert.Equal(
            [
                "would close 2024 of Shop:1",
                "would archive 2024 of Shop:1 in archive/Shop_1~8f9cf490",
                "would close 2025 of invoices",
                "would archive 2025 of invoices in archive/invoices",
                skipped,
            ],
            await RunAsync($"{command} --dry-run")
        );
        Assert.False(Directory.Exists(Path.Combine(_cluster.WorkingDirectory, "archive")));
        Assert.Equal(
            [
                "closed 2024 of Shop:1",
                "archived 1 number in archive/Shop_1~8f9cf490/2024.csv",
                "closed 2025 of invoices",
                "archived 2 numbers in archive/invoices/2025.csv",
                skipped,
            ],
            await RunAsync(command)
        );
        const string hint = "to archive the numbers of open periods, run 'ordo seq register Shop:1 --archive FILE'";
        Assert.Equal([skipped, "no closed period has numbers to archive", hint], await RunAsync(command));

        await RunAsync("next invoices --date 2026-01-01");
        await RunAsync("next Shop:1 --date 2026-01-01");
        await RunAsync("next tickets --date 2025-01-01");
        var closed = await _cluster.RunOrdoAsync("next", "invoices", "--date", "2025-12-31");
        closed.AssertFailedWithOneErrorLine(ExitCodes.Rejected, "closed");
    }

    [Fact]
    public async Task Only_closed_periods_of_the_selection_are_archived_by_default()
    {
        await CreateWithNumbersAsync(count: 1);
        await RunAsync($"next {_name} --date 2024-12-31");
        await RunAsync($"seq close {_name} 2025");

        var unmatched = await _cluster.RunOrdoAsync("seq", "archive", "--prefix", $"{_name}-", "--to", _name);
        Assert.Equal(["no closed period has numbers to archive"], unmatched.AssertSuccess());
        Assert.Contains("no sequence", Assert.Single(unmatched.ErrorLines), StringComparison.Ordinal);
        Assert.Equal(
            [$"archived 1 number in {_name}/{_name}/2025.csv"],
            await RunAsync($"seq archive --prefix {_name} --to {_name}")
        );
    }

    [Fact]
    public async Task Check_reads_all_archives_in_the_directory_of_a_sequence()
    {
        await CreateWithNumbersAsync(count: 2);
        await RunAsync($"seq void {_name} 2025-2 --reason jam");
        await RunAsync($"next {_name} --date 2024-12-31");
        await RunAsync(Archive);
        var issued = Path.Combine(_cluster.WorkingDirectory, $"{_name}.txt");
        await File.WriteAllLinesAsync(issued, ["2024-1", "2025-1"], TestCancellationToken);
        var check = $"seq check {_name} --issued {_name}.txt --archive {_name}";

        await RunAsync($"{check}/{_name}");

        (await _cluster.RunOrdoAsync(check.Split(' '))).AssertFailedWithOneErrorLine(1, "no *.csv files");
        Assert.DoesNotContain("void", string.Concat(await RunAsync($"seq show {_name}")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task File_is_rejected_as_the_destination()
    {
        await CreateWithNumbersAsync(count: 1);
        await File.WriteAllTextAsync(Path.Combine(_cluster.WorkingDirectory, _name), "", TestCancellationToken);

        var result = await _cluster.RunOrdoAsync("seq", "archive", _name, "--to", _name);

        Assert.Contains("Pass a directory", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Age_closes_old_days_only()
    {
        var today = DateOnly.FromDateTime(DateTime.Now);
        await RunAsync($"seq create {_name} --format {{yyyy}}{{MM}}{{dd}}-{{id}} --period day");
        await RunAsync($"next {_name} --date {today.AddDays(-31):O}");
        await RunAsync($"next {_name} --date {today.AddDays(-29):O}");

        await RunAsync($"seq archive {_name} --to {_name} --close-before 30d");

        AssertFiles(($"{today.AddDays(-31):O}.csv", 1));
    }

    [Fact]
    public async Task Failing_sequences_do_not_stop_the_others()
    {
        await CreateWithNumbersAsync(count: 2);
        await RunAsync($"next {_name}-plain");

        var result = await _cluster.RunOrdoAsync(
            $"seq archive {_name}-missing {_name}-plain {_name} --to {_name} --close-before 2026-01-01 --json".Split(
                ' '
            )
        );

        Assert.Equal(1, result.ExitCode);
        Assert.Equal(
            """
            {"dryRun":false,"closed":[{"name":"N","period":"2025"}],
            "archived":[{"name":"N","period":"2025","file":"N/N/2025.csv","archivedCount":2}],"skipped":[],
            "errors":[{"name":"N-missing","message":"There is no sequence 'N-missing'."},
            {"name":"N-plain","message":"The sequence has no format, so it has nothing to archive."}]}
            """.ReplaceLineEndings(""),
            Assert.Single(result.OutputLines).Replace(_name, "N", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Reopened_period_and_recreated_sequence_get_further_files()
    {
        await CreateWithNumbersAsync(count: 1);
        await RunAsync(Archive);
        await RunAsync($"seq reopen {_name} 2025");
        await RunAsync($"next {_name} --date 2025-12-31 --count 2");
        await RunAsync(Archive);
        await RunAsync($"seq rm {_name} --purge --yes");
        await CreateWithNumbersAsync(count: 1);
        await RunAsync(Archive);

        AssertFiles(("2025.csv", 1), ("2025_2.csv", 2), ("2025_3.csv", 1));
    }

    [Theory]
    [InlineData("link,linkat:signal=KILL")] // The file is complete, but does not have its name yet.
    [InlineData("pwrite64:signal=KILL")] // The file is incomplete.
    public async Task Run_that_is_killed_while_it_writes_can_be_repeated(string injection)
    {
        await CreateWithNumbersAsync(count: 3);
        await using var killed = StartWithInjection(injection);
        await killed.WaitForExitAsync();
        Assert.EndsWith(".partial", Assert.Single(Directory.GetFiles(SequenceDirectory)), StringComparison.Ordinal);

        Assert.Equal([$"archived 3 numbers in {_name}/{_name}/2025.csv"], await RunAsync(Archive));
        AssertFiles(("2025.csv", 3));
    }

    [Fact]
    public async Task File_of_a_run_that_was_killed_before_the_removal_is_reused()
    {
        await CreateWithNumbersAsync(count: 3);
        await using var paused = await PauseBeforeRemovalAsync();
        await paused.KillAndWaitAsync();

        Assert.Equal([$"archived 3 numbers in {_name}/{_name}/2025.csv"], await RunAsync(Archive));
        AssertFiles(("2025.csv", 3));
    }

    [Fact]
    public async Task Void_after_a_killed_run_is_archived_in_a_second_file()
    {
        await CreateWithNumbersAsync(count: 3);
        await using var paused = await PauseBeforeRemovalAsync();
        await paused.KillAndWaitAsync();
        await RunAsync($"seq void {_name} 2025-2 --reason jam");

        await RunAsync(Archive);

        AssertFiles(("2025.csv", 3), ("2025_2.csv", 3));
        Assert.EndsWith(",jam", ReadEntries("2025_2.csv")[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Void_between_export_and_removal_is_in_the_file()
    {
        await CreateWithNumbersAsync(count: 3);
        await using var paused = await PauseBeforeRemovalAsync();
        await RunAsync($"seq void {_name} 2025-2 --reason jam");

        (await FinishAsync(paused)).AssertSuccess();

        AssertFiles(("2025.csv", 3));
        Assert.EndsWith(",jam", ReadEntries("2025.csv")[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_run_waits_for_the_first()
    {
        await CreateWithNumbersAsync(count: 3);
        await using var first = await PauseBeforeRemovalAsync();
        await using var second = TestChildProcess.Start(
            _cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            Archive.Split(' '),
            _cluster.ClientEnvironmentVariables
        );
        await Eventually.TrueAsync("the second run waits", () => second.ErrorLines.Count > 0);

        (await FinishAsync(first)).AssertSuccess();

        Assert.Equal(["no closed period has numbers to archive"], (await second.WaitForResultAsync()).AssertSuccess());
        AssertFiles(("2025.csv", 3));
    }

    [Fact]
    public async Task File_is_kept_if_the_removal_is_not_confirmed()
    {
        await UseOwnClusterAsync();
        await CreateWithNumbersAsync(count: 3);
        await using var paused = await PauseBeforeRemovalAsync();
        var member = _cluster.GetMemberProcessId(1);
        UnixProcess.Suspend(member);
        var result = await FinishAsync(paused);
        UnixProcess.Resume(member);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("Keep this file", result.ErrorLines[0], StringComparison.Ordinal);

        await RunAsync(Archive);

        AssertFiles(("2025.csv", 3));
        Assert.Empty(await RunAsync($"seq register {_name}"));
    }

    [Fact]
    public async Task Restored_cluster_reuses_an_equal_archive_and_never_changes_another()
    {
        await UseOwnClusterAsync();
        await CreateWithNumbersAsync(count: 2);
        await RunAsync($"next {_name} --date 2024-12-31");
        await RunAsync("backup ordo.backup");
        await RunAsync($"next {_name} --date 2025-12-31");
        await RunAsync(Archive);
        var original = ReadEntries("2025.csv");

        await _cluster.ReplaceWithBackupAsync("ordo.backup");
        await RunAsync(Archive);

        AssertFiles(("2024.csv", 1), ("2025.csv", 3), ("2025_2.csv", 2));
        Assert.Equal(original, ReadEntries("2025.csv"));

        // Archiving a suspended sequence must not keep it from being resumed.
        string[] used = [$"{_name},2024-1", $"{_name},2025-3"];
        (await _cluster.GetMemberClient(1).ResumeAsync(used)).AssertSuccess();
    }

    [Fact]
    public async Task Full_disk_removes_nothing()
    {
        await RunAsync($"seq create {_name} --format {{yyyy}}-{{id}} --period year");
        for (var i = 0; i < 6; i++)
        {
            await RunAsync($"next {_name} --date 2025-12-31 --count 1000 --key {new string('k', 199)}{i}");
        }

        var path = Directory.CreateDirectory(Path.Combine(_cluster.WorkingDirectory, _name)).FullName;
        using (TmpfsDisk.MountAt(path, mebibytes: 1))
        {
            var result = await _cluster.RunOrdoAsync(Archive.Split(' '));
            Assert.Equal(1, result.ExitCode);
            Assert.Contains("nothing was deleted", result.ErrorLines[0], StringComparison.Ordinal);
            AssertFiles();
        }

        await RunAsync(Archive);
        AssertFiles(("2025.csv", 6000));
    }

    [Fact]
    public async Task Periods_that_the_description_omits_are_archived()
    {
        await UseOwnClusterAsync();
        await using var client = new OrdoClient(
            new OrdoClientOptions { Endpoints = { _cluster.GetMemberClient(1).ApiAddress } }
        );
        var sequence = client.GetSequence(_name);
        var format = new SequenceOptions { Format = "{series}-{yyyy}{MM}{dd}-{id}", Period = NumberPeriod.Day };
        await sequence.CreateAsync(format, TestCancellationToken);
        var branches = Enumerable.Range(0, 1000).Select(branch => sequence.WithSeries($"B{branch}")).ToList();
        var days = Enumerable.Range(1, 12).Select(day => new DateOnly(2025, 1, day)).ToList();
        foreach (var day in days)
        {
            await Task.WhenAll(
                branches.Select(branch =>
                    branch.NextNumberAsync(day, cancellationToken: TestCancellationToken).AsTask()
                )
            );
        }

        await sequence.ClosePeriodAsync("2025-01-01", TestCancellationToken);
        var register = (await sequence.GetAsync(cancellationToken: TestCancellationToken))!.Register!;
        Assert.DoesNotContain(register.Periods, period => period.Name == "2025-01-01");
        Assert.Equal(
            days.Select(day => new UnarchivedPeriodInfo { Name = $"{day:O}", Closed = day.Day == 1 }),
            register.UnarchivedPeriods
        );

        await RunAsync(Archive);

        AssertFiles([.. days.Select(day => ($"{day:O}.csv", branches.Count))]);
        Assert.Empty((await sequence.GetAsync(cancellationToken: TestCancellationToken))!.Register!.UnarchivedPeriods);
    }

    private async Task UseOwnClusterAsync() => _cluster = _ownCluster = await OrdoUpCluster.StartAsync(members: 1);

    private Task<IReadOnlyList<string>> RunAsync(string command) =>
        _cluster.RunOrdoAndGetOutputAsync(command.Split(' '));

    private async Task CreateWithNumbersAsync(int count)
    {
        await RunAsync($"seq create {_name} --format {{yyyy}}-{{id}} --period year");
        await RunAsync($"next {_name} --date 2025-12-31 --count {count}");
    }

    private string[] ReadEntries(string file) => File.ReadAllLines(Path.Combine(SequenceDirectory, file))[1..];

    private void AssertFiles(params (string Name, int Entries)[] expected) =>
        Assert.Equal(
            expected,
            new DirectoryInfo(SequenceDirectory)
                .GetFiles()
                .Select(file => file.Name)
                .Order(StringComparer.Ordinal)
                .Select(name => (name, ReadEntries(name).Length))
        );

    /// <summary>Starts a run that gets a signal at a system call. With -D, the started process is the run.</summary>
    private TestChildProcess StartWithInjection(string injection)
    {
        Prerequisite.RequirePrograms("strace");
        string[] strace = ["-D", "-f", "-o", "/dev/null", $"--inject={injection}"];
        return TestChildProcess.Start(
            _cluster.WorkingDirectory,
            "strace",
            [.. strace, Repository.OrdoExecutablePath, .. Archive.Split(' ')],
            _cluster.ClientEnvironmentVariables
        );
    }

    /// <summary>Starts a run that stops each time a file has received its name.</summary>
    private async Task<TestChildProcess> PauseBeforeRemovalAsync()
    {
        var run = StartWithInjection("link,linkat:signal=STOP");
        await Eventually.TrueAsync("the file exists", () => File.Exists(Path.Combine(SequenceDirectory, "2025.csv")));
        return run;
    }

    private static async Task<ProcessResult> FinishAsync(TestChildProcess paused)
    {
        await Eventually.TrueAsync("the run ends", () =>
        {
            paused.Send(Signal.Continue);
            return paused.HasExited;
        });
        return await paused.WaitForResultAsync();
    }
}
