using Ordo.Client;
using static Ordo.Server.Tests.Embedded.RestoredMember;

namespace Ordo.Server.Tests.Embedded;

/// <summary>Resumes the sequences of a restored member through the client.</summary>
[Kind(TestKind.RealTime)]
public sealed class ResumeTests : IAsyncDisposable
{
    private static readonly ResumeOptions All = new() { All = true };

    private readonly EmbeddedHostHarness _hosts = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    [Fact]
    public async Task Plan_lists_the_bad_rows_of_all_batches_and_creates_only_sequences_whose_numbers_fit()
    {
        var client = await StartRestoredMemberAsync();
        var invoices = client.GetSequence("invoices");
        var options = new ResumeOptions { DefineMissing = _ => new() { Format = "{series}/{id}" } };
        string[] rows = [.. Enumerable.Range(0, 2000).Select(series => $"invoices,S{series}/41"), "invoices,S0/9"];
        string[] bad = ["invoices,typo", "invoices,s0/42", "invoices,", "invoices,S1/20260115"];

        var plan = await PlanAsync(client, options, [.. rows, .. bad, "other,A/1"]);
        Assert.Equal(
            ["Line 2002", "Line 2003", "Line 2004", "Line 2005"],
            plan.Errors.Select(error => error.Split(": ")[1])
        );
        await Assert.ThrowsAsync<OrdoRejectedException>(() => plan.ApplyAsync(cancellationToken: Token));
        var created = Assert.Single(await client.ListSequencesAsync(cancellationToken: Token).ToListAsync(Token));
        Assert.Equal(("other", false), (created.Name, created.Suspended));

        await ResumeAsync(client, options, rows);
        Assert.False((await PlanAsync(client, options, rows)).HasChanges);
        Assert.Equal((42, 42, 1), (await NextAsync("S0"), await NextAsync("S1999"), await NextAsync("new")));

        async Task<long> NextAsync(string series) =>
            (await invoices.WithSeries(series).NextNumberAsync(new DateOnly(2026, 1, 1), cancellationToken: Token)).Id;
    }

    [Fact]
    public async Task Margin_can_be_repeated_but_not_increased()
    {
        var client = await StartRestoredMemberAsync();
        var tickets = client.GetSequence("tickets");
        await tickets.CreateAsync(cancellationToken: Token);
        Assert.Single((await PlanAsync(client, All)).Errors);

        await ResumeAsync(client, All with { Skip = 100 });
        Assert.Equal(101, await tickets.NextAsync(Token));
        Assert.Equal(1, await client.GetSequence("new").NextAsync(Token));

        await ResumeAsync(client, All with { Skip = 100 });
        var larger = await PlanAsync(client, All with { Skip = 101 });
        Assert.StartsWith("tickets: Nothing was skipped", Assert.Single(larger.Errors), StringComparison.Ordinal);
        Assert.Equal(102, await tickets.NextAsync(Token));
    }

    [Fact]
    public async Task Unknown_name_blocks_only_new_names_and_the_sequences_that_it_could_mean()
    {
        var client = await StartRestoredMemberAsync();
        await client.GetSequence("invoices").CreateAsync(new() { Format = "INV-{id}" }, Token);
        await client.GetSequence("receipts").CreateAsync(new() { Format = "R-{id}" }, Token);

        await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            ResumeAsync(client, All, "invioces,", "invioces,INV-7", "invioces,NULL")
        );

        var sequences = await client.ListSequencesAsync(cancellationToken: Token).ToListAsync(Token);
        Assert.Equal("invoices", Assert.Single(sequences, sequence => sequence.Suspended).Name);
        await AssertSuspendedAsync(client.GetSequence("new").NextAsync(Token).AsTask());
    }

    [Fact]
    public async Task Name_in_two_spellings_is_neither_resumed_nor_created()
    {
        var client = await StartRestoredMemberAsync();
        await client.GetSequence("orders").CreateAsync(cancellationToken: Token);

        var plan = await PlanAsync(client, All with { DefineMissing = _ => new() }, "orders,20", "Orders,50");

        Assert.False(plan.HasChanges);
    }

    [Theory]
    [InlineData("invioces,INV-7", "invoices")]
    [InlineData("tikets,106", "tickets")]
    [InlineData("orders,105", null)]
    public async Task Creating_a_misspelled_name_does_not_resume_the_real_sequence(string row, string? blocked)
    {
        var client = await StartRestoredMemberAsync();
        await client.GetSequence("invoices").CreateAsync(new() { Format = "INV-{id}" }, Token);
        await client.GetSequence("invoices").AdvanceAsync("INV-5", cancellationToken: Token);
        await client.GetSequence("tickets").CreateAsync(cancellationToken: Token);
        await client.GetSequence("tickets").AdvanceAsync(5, cancellationToken: Token);
        var definition = new SequenceOptions { Format = blocked == "invoices" ? "INV-{id}" : null };

        var plan = await PlanAsync(client, All with { Skip = 100, DefineMissing = _ => definition }, row);

        Assert.Equal(blocked, plan.Errors.SingleOrDefault()?.Split(':')[0]);
    }

    [Fact]
    public async Task Without_a_restore_numbers_create_and_raise_but_a_margin_fails()
    {
        var client = EmbeddedHostHarness.GetOrdoClient(await _hosts.StartHostAsync());
        var options = All with { DefineMissing = _ => new() };
        await client.GetSequence("a").NextAsync(Token);

        await ResumeAsync(client, options, "a,5", "b,7");
        Assert.Equal(6, await client.GetSequence("a").NextAsync(Token));
        Assert.Equal(8, await client.GetSequence("b").NextAsync(Token));

        Assert.Single((await PlanAsync(client, options with { Skip = 1 }, "a,5")).Errors);
        await client.GetSequence("b").DeleteAsync(cancellationToken: Token);
        await ResumeAsync(client, options, "b,9");
        var deleted = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            client.GetSequence("b").NextAsync(Token).AsTask()
        );
        Assert.Contains("start 10", deleted.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_second_restore_a_sequence_must_be_named_before_new_names_resume()
    {
        var client = await StartRestoredMemberAsync(isSuspendedInBackup: true);
        Assert.True((await client.GetSequence("tickets").CreateAsync(cancellationToken: Token)).MustBeNamed);

        await Assert.ThrowsAsync<OrdoRejectedException>(() => ResumeAsync(client, All with { Skip = 0 }));
        await AssertSuspendedAsync(client.GetSequence("new").NextAsync(Token).AsTask());

        await ResumeAsync(client, All, "tickets");
        Assert.Equal(1, await client.GetSequence("new").NextAsync(Token));
    }

    private Task<IOrdoClient> StartRestoredMemberAsync(bool isSuspendedInBackup = false) =>
        StartAsync(_hosts, backup: [], restoreCount: isSuspendedInBackup ? 2 : 1);
}
