namespace Ordo.EndToEnd.Tests;

public sealed class SequenceCleanupTests(SharedMember shared)
{
    private readonly string _prefix = SharedMember.CreateUniqueName();

    [Fact]
    public async Task Listed_sequences_are_deleted_and_purged_unless_they_were_used_meanwhile()
    {
        var cluster = await shared.GetClusterAsync();
        var (a, b) = ($"{_prefix}.a", $"{_prefix}.b");
        await cluster.RunOrdoAndGetOutputAsync("next", a);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", b, "--start", "7");
        Assert.Single(await ListAsync("--unused-for", "1h"));
        var table = await ListAsync("--sort", "last-used");
        Assert.Matches($"^{b} +none, begins with 7 +1 +active ", table[2]);

        var outdated = await DeleteAsync($"{a}  1  1  active  2020-01-01T00:00Z");
        Assert.Equal(ExitCodes.Rejected, outdated.ExitCode);
        Assert.Equal([$"deleted {a}", $"deleted {b}"], (await DeleteAsync(string.Join('\n', table))).AssertSuccess());
        (await cluster.RunOrdoAsync("seq", "get", a)).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "was deleted",
            "start 2"
        );

        var deleted = await ListAsync("--deleted");
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", a, "--start", "2");
        var purge = await DeleteAsync(string.Join('\n', deleted), "--purge");
        Assert.Equal(ExitCodes.Rejected, purge.ExitCode);
        Assert.Equal([$"purged {b}"], purge.OutputLines);
        Assert.Equal(["2"], await cluster.RunOrdoAndGetOutputAsync("next", a));

        async Task<IReadOnlyList<string>> ListAsync(params string[] options) =>
            await cluster.RunOrdoAndGetOutputAsync(["seq", "list", "--prefix", $"{_prefix}.", .. options]);
    }

    [Fact]
    public async Task Saved_file_is_accepted_but_bad_input_deletes_nothing()
    {
        var cluster = await shared.GetClusterAsync();
        await cluster.RunOrdoAndGetOutputAsync("next", _prefix);

        (await DeleteAsync($"{_prefix}\ntwo names")).AssertFailedWithOneErrorLine(2, "line 2");
        var mistyped = await cluster.RunOrdoAsync("seq", "delete", "--prefix", _prefix, "--yes");
        mistyped.AssertFailedWithOneErrorLine(2, "--prefix");

        var saved = await DeleteAsync($"\uFEFF{_prefix}\r\n\r\n {_prefix} \r\n");
        Assert.Equal([$"deleted {_prefix}"], saved.AssertSuccess());
    }

    [Fact]
    public async Task Common_error_is_printed_once()
    {
        var result = await DeleteAsync(string.Concat(Enumerable.Range(0, 200).Select(index => $"{_prefix}.{index}\n")));

        Assert.Equal((ExitCodes.Rejected, 3), (result.ExitCode, result.ErrorLines.Count));
        Assert.Contains("199 more sequences have the same error", result.ErrorLines[1], StringComparison.Ordinal);
    }

    private async Task<ProcessResult> DeleteAsync(string input, params string[] options)
    {
        var server = (await shared.GetClusterAsync()).GetMemberClient(1).ApiAddress;
        string[] arguments = ["seq", "delete", "-", "--yes", "--server", server, .. options];
        return await TestChildProcess.RunAsync(
            Path.GetTempPath(),
            Repository.OrdoExecutablePath,
            arguments,
            input: input
        );
    }
}
