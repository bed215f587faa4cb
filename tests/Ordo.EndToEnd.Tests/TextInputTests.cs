namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Tests how CLI commands read text input, such as the table of issued numbers for <c>ordo seq check</c>.
/// </summary>
public sealed class TextInputTests
{
    [Fact]
    public async Task Standard_input_may_start_with_a_byte_order_mark()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "invoices", "--format", "INV-{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--date", "2026-06-01");

        var check = $"./ordo seq check invoices --issued - --server {cluster.GetMemberClient(1).ApiAddress}";
        await using var shell = TestChildProcess.StartShellCommand(
            cluster.WorkingDirectory,
            $@"printf '\357\273\277INV-1\r\n' | {check}"
        );
        Assert.True(await shell.ExitCodeTask == 0, string.Join('\n', [.. shell.OutputLines, .. shell.ErrorLines]));
    }

    [Fact]
    public async Task Export_with_escaped_numbers_matches_its_register()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "credits", "--format=+{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", "credits", "--date", "2026-06-01");
        var export = await cluster.RunOrdoAndGetOutputAsync("seq", "register", "credits", "--csv");
        Assert.StartsWith("'+1,", export[1], StringComparison.Ordinal);

        (
            await cluster.RunOrdoWithInputAsync(string.Join('\n', export), "seq", "check", "credits", "--issued", "-")
        ).AssertSuccess();
    }

    [Fact]
    public async Task Interactive_client_input_may_start_with_a_byte_order_mark()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);

        var client = $"./ordo client --server {cluster.GetMemberClient(1).ApiAddress}";
        await using var shell = TestChildProcess.StartShellCommand(
            cluster.WorkingDirectory,
            $@"printf '\357\273\277get\r\n' | {client}"
        );

        var output = (await shell.WaitForResultAsync()).AssertSuccess();
        Assert.Contains(output, line => line.EndsWith("Received id: 1", StringComparison.Ordinal));
    }
}
