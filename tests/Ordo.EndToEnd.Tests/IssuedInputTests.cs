using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary>The table of issued numbers that <c>ordo seq check</c> reads.</summary>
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
}
