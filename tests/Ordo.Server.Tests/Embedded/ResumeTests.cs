using Ordo.Client;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Tests.Embedded;

/// <summary>Resumes the sequences of a restored member through the client.</summary>
[Kind(TestKind.RealTime)]
public sealed class ResumeTests : IAsyncDisposable
{
    private readonly EmbeddedHostHarness _hosts = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    [Fact]
    public async Task Only_the_last_batch_of_used_numbers_resumes_a_sequence()
    {
        var client = await StartRestoredMemberAsync();
        var invoices = client.GetSequence("invoices");
        await invoices.CreateAsync(new() { Format = "{series}/{id}" }, Token);
        var numbers = Enumerable.Range(0, 2000).Select(series => $"S{series}/41").ToArray();

        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            client.Admin.ResumeSequenceAsync("invoices", [.. numbers, "typo"], Token)
        );
        Assert.Equal(OrdoErrorCode.FormatMismatch, rejection.ErrorCode);
        await AssertSuspendedAsync(NextAsync("S0"));

        Assert.True(await client.Admin.ResumeSequenceAsync("invoices", numbers, Token));
        Assert.False(await client.Admin.ResumeSequenceAsync("invoices", numbers, Token));
        Assert.Equal((42, 42, 1), (await NextAsync("S0"), await NextAsync("S1999"), await NextAsync("new")));

        async Task<long> NextAsync(string series) =>
            (await invoices.WithSeries(series).NextNumberAsync(new DateOnly(2026, 1, 1), cancellationToken: Token)).Id;
    }

    [Fact]
    public async Task Advance_does_not_resume_and_a_margin_is_skipped_once()
    {
        var client = await StartRestoredMemberAsync();
        var tickets = client.GetSequence("tickets");
        Assert.True((await tickets.CreateAsync(cancellationToken: Token)).Suspended);

        Assert.True(
            await tickets.AdvanceAsync(41, cancellationToken: Token) is { PreviousNext: "1", Next: "42", Changed: true }
        );
        Assert.True(await tickets.AdvanceAsync(7, cancellationToken: Token) is { Next: "42", Changed: false });
        await AssertSuspendedAsync(client.Admin.ResumeUnusedSequenceAsync("tickets", Token));
        await AssertSuspendedAsync(client.Admin.ResumeOmittedSequenceAsync("tickets", skip: null, Token));

        Assert.True(await client.Admin.ResumeOmittedSequenceAsync("tickets", skip: 100, Token));
        Assert.False(await client.Admin.ResumeOmittedSequenceAsync("tickets", skip: 100, Token));
        Assert.Equal(142, await tickets.NextAsync(Token));
    }

    [Fact]
    public async Task After_a_second_restore_a_sequence_must_be_named_before_new_names_resume()
    {
        var client = await StartRestoredMemberAsync(isSuspendedInBackup: true);
        var tickets = client.GetSequence("tickets");
        Assert.True((await tickets.CreateAsync(cancellationToken: Token)).MustBeNamed);

        await AssertSuspendedAsync(client.Admin.ResumeOmittedSequenceAsync("tickets", skip: 0, Token));
        await AssertSuspendedAsync(client.Admin.ResumeNewNamesAsync(allSequencesCreated: true, Token));
        Assert.True(await client.Admin.ResumeUnusedSequenceAsync("tickets", Token));
        await AssertSuspendedAsync(client.GetSequence("new").NextAsync(Token).AsTask());

        Assert.True(await client.Admin.ResumeNewNamesAsync(allSequencesCreated: true, Token));
        Assert.Equal(1, await client.GetSequence("new").NextAsync(Token));
    }

    private static async Task AssertSuspendedAsync(Task call) =>
        Assert.Equal(
            OrdoErrorCode.SequenceSuspended,
            (await Assert.ThrowsAsync<OrdoRejectedException>(() => call)).ErrorCode
        );

    private async Task<IOrdoClient> StartRestoredMemberAsync(bool isSuspendedInBackup = false)
    {
        var directory = Path.Combine(_hosts.GetContentRoot(), "restored");
        using (var restore = DataDirectories.BeginRestore(PosixDisk.CreateDirectory(directory), directory))
        {
            var state = new StateMachine.OrdoState();
            var member = new MemberId(1);
            if (isSuspendedInBackup)
            {
                ClusterRestore.PrepareNewCluster(state, member, [], isSecure: false, DateTimeOffset.UnixEpoch);
            }

            var configuration = ClusterRestore.PrepareNewCluster(
                state,
                member,
                [],
                isSecure: false,
                DateTimeOffset.UnixEpoch
            );
            restore.WriteMemberFiles(member, configuration, state);
            restore.Complete();
        }

        var host = await _hosts.StartHostAsync(configure: options => options.DataDirectory = directory);
        return EmbeddedHostHarness.GetOrdoClient(host);
    }
}
