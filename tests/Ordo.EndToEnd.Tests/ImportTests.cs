namespace Ordo.EndToEnd.Tests;

/// <summary>Tests <c>ordo seq import</c>.</summary>
public sealed class ImportTests(SharedMember shared)
{
    private readonly string _name = SharedMember.CreateUniqueName();

    [Fact]
    public async Task Row_of_a_pipe_is_imported_before_the_next_arrives_and_a_cut_off_row_is_not()
    {
        var cluster = await shared.GetClusterAsync();
        await using var import = cluster.StartOrdo("seq", "import", "-");

        await import.WriteInputLineAsync($"bad name,1\n{_name},41");
        await Eventually.TrueAsync("the sequence exists", async () =>
            (await cluster.RunOrdoAsync("next", _name, "--must-exist")).OutputLines is ["42"]
        );
        await import.WriteAndCloseInputAsync($"{_name}-cut,4");

        var result = await import.WaitForResultAsync();
        AssertFailed(result, "Line 1 has the name 'bad name'", "Line 3 has no line break");
        Assert.Equal(["1 created, 0 raised, 0 unchanged, 2 failed"], result.OutputLines);
    }

    [Fact]
    public async Task Bad_row_in_a_file_prevents_the_whole_import()
    {
        var cluster = await shared.GetClusterAsync();
        await File.WriteAllTextAsync(
            Path.Combine(cluster.WorkingDirectory, _name),
            $"{_name},41\nb,x\n",
            TestContext.Current.CancellationToken
        );

        AssertFailed(await cluster.RunOrdoAsync("seq", "import", _name), "Line 2 has 'x'", "Nothing was imported");
        AssertFailed(await cluster.RunOrdoAsync("seq", "get", _name), "no sequence");
    }

    [Fact]
    public async Task Unused_sequence_is_raised_but_never_lowered_and_its_skipped_IDs_are_not_duplicates()
    {
        var cluster = await shared.GetClusterAsync();
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", _name);

        Assert.Equal(
            ["0 created, 1 raised, 0 unchanged, 0 failed"],
            (await ImportAsync($"{_name},30")).AssertSuccess()
        );
        (await ImportAsync($"{_name},41")).AssertSuccess();
        Assert.Equal(["42"], await cluster.RunOrdoAndGetOutputAsync("next", _name));
        Assert.Equal(
            ["0 created, 0 raised, 1 unchanged, 0 failed"],
            (await ImportAsync($"{_name},35")).AssertSuccess()
        );
        Assert.Equal(["43"], await cluster.RunOrdoAndGetOutputAsync("next", _name));
        AssertFailed(await ImportAsync($"{_name},42"), "duplicates from 42 to 42");
    }

    [Fact]
    public async Task Every_import_reports_duplicates_and_the_first_prevents_more()
    {
        var cluster = await shared.GetClusterAsync();
        await cluster.RunOrdoAndGetOutputAsync("next", _name, "--count", "5");

        AssertFailed(await ImportAsync($"{_name},41", "--dry-run"), "duplicates from 1 to 5");
        AssertFailed(await ImportAsync($"{_name},41"), "duplicates from 1 to 5");
        AssertFailed(await ImportAsync($"{_name},41"), "duplicates from 1 to ");
        Assert.Equal(["42"], await cluster.RunOrdoAndGetOutputAsync("next", _name));
    }

    [Fact]
    public async Task Sequence_that_was_deleted_or_has_a_format_or_another_step_is_reported()
    {
        var cluster = await shared.GetClusterAsync();
        await cluster.RunOrdoAndGetOutputAsync("next", _name);
        await cluster.RunOrdoAndGetOutputAsync("seq", "delete", _name, "--yes");
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", $"{_name}-f", "--format", "R-{id}");
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", $"{_name}-s", "--step", "10");

        var result = await ImportAsync($"{_name},41\n{_name}-f,41\n{_name}-s,41");

        AssertFailed(result, "was deleted", "has the format R-{id}", "has the step 10");
        Assert.Equal(["0 created, 0 raised, 0 unchanged, 3 failed"], result.OutputLines);
        (await ImportAsync($"name,last,step\n{_name}-s,45,10")).AssertSuccess();
        Assert.Equal(["51"], await cluster.RunOrdoAndGetOutputAsync("next", $"{_name}-s"));
    }

    private static void AssertFailed(ProcessResult result, params string[] fragments)
    {
        Assert.NotEqual(0, result.ExitCode);
        var errors = string.Join('\n', result.ErrorLines);
        Assert.All(fragments, fragment => Assert.Contains(fragment, errors, StringComparison.Ordinal));
    }

    private async Task<ProcessResult> ImportAsync(string rows, params string[] options) =>
        await (await shared.GetClusterAsync()).RunOrdoWithInputAsync($"{rows}\n", ["seq", "import", "-", .. options]);
}
