namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Tests how CLI commands read text input, such as the table of issued numbers for <c>ordo seq check</c>.
/// </summary>
public sealed class TextInputTests(SharedMember shared)
{
    [Fact]
    public async Task Standard_input_may_start_with_a_byte_order_mark()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", sequence, "--format", "INV-{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", sequence, "--date", "2026-06-01");

        var check = $"./ordo seq check {sequence} --used - --server {cluster.GetMemberClient(1).ApiAddress}";
        await using var shell = TestChildProcess.StartShellCommand(
            cluster.WorkingDirectory,
            $@"printf '\357\273\277INV-1\r\n' | {check}"
        );
        Assert.True(await shell.ExitCodeTask == 0, string.Join('\n', [.. shell.OutputLines, .. shell.ErrorLines]));
    }

    [Fact]
    public async Task Export_with_escaped_numbers_matches_its_register()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", sequence, "--format=+{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", sequence, "--date", "2026-06-01");
        var export = await cluster.RunOrdoAndGetOutputAsync("seq", "register", sequence, "--csv");
        Assert.StartsWith("'+1,", export[1], StringComparison.Ordinal);

        (
            await cluster.RunOrdoWithInputAsync(string.Join('\n', export), "seq", "check", sequence, "--used", "-")
        ).AssertSuccess();
    }
}
