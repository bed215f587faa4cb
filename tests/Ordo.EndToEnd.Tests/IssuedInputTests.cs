using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary>Text that commands read, such as the table of issued numbers for <c>ordo seq check</c>.</summary>
public sealed class IssuedInputTests
{
    [Fact]
    public async Task Standard_input_may_start_with_a_byte_order_mark()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("seq", "create", "invoices", "--format", "INV-{id}");
        await cluster.PrintedAsync("next", "invoices", "--date", "2026-06-01");

        var check = $"./ordo seq check invoices --issued - --server {cluster.Member(1).Address}";
        await using var shell = RunningProgram.Shell(cluster.Folder, $@"printf '\357\273\277INV-1\r\n' | {check}");
        Assert.True(await shell.Exited == 0, string.Join('\n', [.. shell.Output, .. shell.Errors]));
    }

    [Fact]
    public async Task An_export_with_escaped_numbers_matches_its_register()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("seq", "create", "credits", "--format=+{id}");
        await cluster.PrintedAsync("next", "credits", "--date", "2026-06-01");
        var export = await cluster.PrintedAsync("seq", "register", "credits", "--csv");
        Assert.StartsWith("'+1,", export[1], StringComparison.Ordinal);

        (await cluster.TypeAsync(string.Join('\n', export), "seq", "check", "credits", "--issued", "-")).Succeeded();
    }

    [Fact]
    public async Task The_input_of_the_interactive_client_may_start_with_a_byte_order_mark()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);

        var client = $"./ordo client --server {cluster.Member(1).Address}";
        await using var shell = RunningProgram.Shell(cluster.Folder, $@"printf '\357\273\277get\r\n' | {client}");

        var output = (await shell.FinishedAsync()).Succeeded();
        Assert.Contains(output, line => line.EndsWith("Received id: 1", StringComparison.Ordinal));
    }
}
