namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests which changes a final document allows, including the correction of a rejected one.</summary>
public abstract class FinalDocumentTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    [Theory]
    [InlineData(NumberState.Pending)]
    [InlineData(NumberState.Numbered)]
    public async Task Final_document_cannot_be_deleted_or_altered(NumberState state)
    {
        var call = Faults.PauseNextCall();
        var save = App.SaveAsync(new Invoice { Id = 1 });
        await call.WhenPaused;
        if (state == NumberState.Numbered)
        {
            call.Resume();
            await save;
        }

        (Action<Billing> Change, string Message)[] cases =
        [
            (context => context.Remove(context.Invoices.Single()), "cannot be deleted"),
            (context => context.Remove(new Invoice { Id = 1 }), "cannot be deleted"),
            (Replace, "cannot be deleted"),
            (context => context.Invoices.Single().IsDraft = true, "cannot become a draft"),
            (context => context.Update(new Invoice { Id = 1, IsDraft = true }), "cannot become a draft"),
            (context => context.Invoices.Single().Number = "2026-9", "Only Ordo sets"),
            (context => context.Invoices.Single().IssuedOn = NextYear, "sequence, series and date"),
            (context => context.Update(new Invoice { Id = 1, IssuedOn = NextYear }), "sequence, series and date"),
            (context => context.Invoices.Single().Branch = "BER", "sequence, series and date"),
            (context => context.Invoices.Single().Tenant = "other", "sequence, series and date"),
        ];
        foreach (var (change, message) in cases)
        {
            await using var context = App.CreateContext();
            change(context);
            AssertSaveFails(message, context);
        }

        call.Resume();
        await save;
        await AssertNumbersAsync("2026-1");

        static void Replace(Billing context)
        {
            context.Remove(context.Invoices.Single());
            context.Add(new Invoice { Id = 1 });
        }
    }

    [Theory]
    [InlineData("finalize")]
    [InlineData("delete")]
    [InlineData("edit")]
    public async Task Stale_draft_conflicts_with_the_instance_that_finalized_it(string change)
    {
        var draft = await App.SaveAsync(new Invoice { IsDraft = true });
        await using var context = CreateApplication().CreateContext();
        var stale = await context.Invoices.SingleAsync();
        await EditAsync(draft, invoice => invoice.IsDraft = false);

        stale.IsDraft = change != "finalize";
        stale.IssuedOn = NextYear;
        context.Entry(stale).State = change == "delete" ? EntityState.Deleted : EntityState.Modified;
        context.Add(new Note("booked twice"));
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());
        await AssertNumbersAsync("2026-1");
        Assert.Empty(await ReadNotesAsync());
    }

    [Fact]
    public async Task Draft_that_has_moved_to_another_tenant_cannot_be_finalized_for_the_old_one()
    {
        await using var context = App.CreateContext();
        var draft = context.Add(new Invoice { IsDraft = true }).Entity;
        await context.SaveChangesAsync();
        await EditAsync(draft, invoice => invoice.Tenant = "other");

        draft.IsDraft = false;

        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());
    }

    [Fact]
    public async Task Finalization_that_was_rolled_back_does_not_number_the_draft_in_a_later_save()
    {
        await App.SaveAsync(new Invoice { IsDraft = true });
        await using var context = App.CreateContext();
        var invoice = await context.Invoices.SingleAsync();
        await using (await context.Database.BeginTransactionAsync())
        {
            invoice.IsDraft = false;
            await context.SaveChangesAsync();
        }

        invoice.Customer = "Grace";

        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());
    }

    [Fact]
    public async Task Stale_retry_does_not_move_a_document_back_to_its_old_tenant()
    {
        await using var context = App.CreateContext();
        var stale = context.Add(new Invoice { Tenant = "old" }).Entity;
        await context.SaveChangesAsync();
        await context.RejectPendingAsync("old");
        await context.Entry(stale).ReloadAsync();
        await EditAsync(stale, invoice => invoice.Tenant = "new");

        context.RetryNumbering(stale);

        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());
    }

    [Fact]
    public async Task Retry_applies_a_corrected_rule_to_a_document_that_an_operator_has_rejected()
    {
        await CreateApplication(numbering => numbering.For<Invoice>().UseSequence("mistyped")).SaveAsync(new Invoice());
        await using var context = App.CreateContext();

        Assert.Equal(1, await context.RejectPendingAsync("mistyped"));
        context.RetryNumbering(await context.Invoices.SingleAsync());
        await context.SaveChangesAsync();

        await AssertNumbersAsync("2026-1");
    }

    [Fact]
    public async Task Entities_from_before_the_numbering_can_be_updated_and_keep_the_number()
    {
        Faults.FailAsUnavailable();
        var detached = await App.SaveAsync(new Invoice());
        await using var context = App.CreateContext();
        var tracked = await context.Invoices.SingleAsync();
        await RecoverAsync();

        tracked.Customer = "Grace";
        await context.SaveChangesAsync();
        context.ChangeTracker.Clear();
        context.Update(detached);
        await context.SaveChangesAsync();
        context.ChangeTracker.Clear();
        context
            .Attach(
                new Invoice
                {
                    Id = detached.Id,
                    IsDraft = true,
                    IssuedOn = default,
                }
            )
            .Entity.Customer = "Edsger";
        await context.SaveChangesAsync();

        Assert.Equal("Edsger", (await context.Invoices.AsNoTracking().SingleAsync()).Customer);
        await AssertNumbersAsync("2026-1");
    }

    [Fact]
    public async Task Old_documents_stay_editable_after_the_rules_have_changed()
    {
        await App.SaveAsync(new Invoice());
        var upgraded = CreateApplication(numbering => numbering.For<Invoice>().UseSequence("new").When(_ => false));
        await using var context = upgraded.CreateContext();
        var invoice = await context.Invoices.SingleAsync();
        invoice.Customer = "Grace";
        await context.SaveChangesAsync();
        Assert.Equal("invoices", context.GetNumberStatus(invoice).Sequence);
    }

    [Fact]
    public async Task Rejected_document_blocks_no_other_and_keeps_its_key_through_a_correction()
    {
        await Sequence.ClosePeriodAsync("2026");
        await using var context = App.CreateContext();
        var rejected = context.Add(new Invoice()).Entity;
        context.Add(new Invoice { IssuedOn = NextYear });
        await context.SaveChangesAsync();
        await AssertStatusAsync(rejected, NumberState.Rejected, "closed");
        await Assert.ThrowsAsync<DocumentRejectedException>(() => context.WaitForNumberAsync(rejected));
        var key = context.GetNumberStatus(rejected).IdempotencyKey!;

        rejected.IssuedOn = NextYear;
        await context.SaveChangesAsync();
        Assert.Null(context.GetNumberStatus(rejected).ErrorMessage);
        Assert.Equal("2027-2", Assert.Single((await Sequence.GetIdempotencyKeyAsync(key))!.Numbers).Number);
        await AssertNumbersAsync("2027-2", "2027-1");
    }

    [Fact]
    public async Task Rejected_document_can_become_a_draft_and_keeps_its_key()
    {
        await Sequence.ClosePeriodAsync("2026");
        await using var context = App.CreateContext();
        var invoice = context.Add(new Invoice()).Entity;
        await context.SaveChangesAsync();
        var key = context.GetNumberStatus(invoice).IdempotencyKey;

        invoice.IsDraft = true;
        await context.SaveChangesAsync();

        Assert.Equal(
            new NumberStatus { State = NumberState.Draft, IdempotencyKey = key },
            context.GetNumberStatus(invoice)
        );
        await Sequence.NextNumberAsync(NextYear, key); // The request of a paused instance arrives late.
        Assert.Equal(DiscrepancyKind.IssuedForDraft, Assert.Single(await context.ReconcileNumbersAsync()).Kind);
        (invoice.IsDraft, invoice.IssuedOn) = (false, NextYear);
        await context.SaveChangesAsync();
        await AssertNumbersAsync("2027-1");
    }

    [Fact]
    public async Task Rejected_document_is_retried_only_on_request()
    {
        await Sequence.ClosePeriodAsync("2026");
        var rejected = await App.SaveAsync(new Invoice());
        await Sequence.ReopenPeriodAsync("2026");
        Assert.Null((await EditAsync(rejected, invoice => invoice.Customer = "Grace")).Number);

        await using var context = App.CreateContext();
        context.RetryNumbering(await context.Invoices.WhereNumberState(NumberState.Rejected).SingleAsync());
        await context.SaveChangesAsync();
        await AssertNumbersAsync("2026-1");
    }

    [Fact]
    public async Task Sequence_of_a_rejected_document_can_be_corrected()
    {
        await Member.Client.GetSequence("late").CreateAsync(new SequenceOptions { Format = "L-{id}" });
        await Sequence.ClosePeriodAsync("2026");
        var invoice = await App.SaveAsync(new Invoice { Tenant = "mistyped" });
        await AssertStatusAsync(invoice, NumberState.Pending, "does not exist");
        await using var context = App.CreateContext();
        await context.RejectPendingAsync("mistyped");
        await EditAsync(invoice, loaded => loaded.Tenant = "invoices");
        await AssertStatusAsync(invoice, NumberState.Rejected, "closed");
        await EditAsync(invoice, loaded => loaded.Tenant = "late");
        await AssertNumbersAsync("L-1");
    }

    [Fact]
    public async Task Operator_cannot_reject_a_document_whose_request_has_an_unknown_outcome()
    {
        Faults.DropResponse();
        await App.SaveAsync(new Invoice());
        await using var context = App.CreateContext();

        await Assert.ThrowsAsync<InvalidOperationException>(() => context.RejectPendingAsync("invoices"));
        var pending = await context.Invoices.SingleAsync();
        Assert.Throws<InvalidOperationException>(() => context.RequestNewNumber(pending));

        await RecoverAsync();
        await AssertNumbersAsync("2026-1");
    }

    [Fact]
    public async Task Document_whose_date_has_changed_since_a_lost_response_gets_the_stored_number_and_date()
    {
        Faults.DropResponse();
        var invoice = await App.SaveAsync(new Invoice());
        await using var context = App.CreateContext();
        await context.Invoices.ExecuteUpdateAsync(update => update.SetProperty(row => row.IssuedOn, NextYear));

        await RecoverAsync();

        var numbered = await context.Invoices.SingleAsync();
        Assert.Equal(("2026-1", invoice.IssuedOn), (numbered.Number, numbered.IssuedOn));
    }

    [Fact]
    public async Task Document_whose_number_was_voided_is_rejected_until_it_requests_a_new_one()
    {
        Faults.DropResponse();
        var invoice = await App.SaveAsync(new Invoice());
        await Sequence.VoidNumberAsync("2026-1", "A mistake.");
        await RecoverAsync();
        await AssertStatusAsync(invoice, NumberState.Rejected, "void");

        await using var context = App.CreateContext();
        var rejected = await context.Invoices.SingleAsync();
        context.RequestNewNumber(rejected);
        await context.SaveChangesAsync();
        Assert.Equal("2026-2", rejected.Number);
    }

    [Fact]
    public async Task Void_number_of_an_earlier_request_is_not_used_after_a_correction()
    {
        var sequence = Member.Client.GetSequence("branches");
        await sequence.CreateAsync(new SequenceOptions { Format = "{series}-{id}" });
        Faults.DropResponse();
        var invoice = await App.SaveAsync(new Invoice { Tenant = "branches", Branch = "BER" });
        await sequence.VoidNumberAsync("BER-1", "A mistake.");
        await RecoverAsync();

        Assert.Null((await EditAsync(invoice, loaded => loaded.Branch = "HAM")).Number);
        await AssertStatusAsync(invoice, NumberState.Rejected, "BER-1 was issued for this document, but it is void");
    }

    [Fact]
    public async Task Series_that_does_not_fit_the_format_is_rejected() =>
        await AssertStatusAsync(await App.SaveAsync(new Invoice { Branch = "BER" }), NumberState.Rejected, "series");
}

[Tier(TestTier.Integration)]
public sealed class SqliteFinalDocumentTests() : FinalDocumentTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresFinalDocumentTests(PostgresFixture postgres)
    : FinalDocumentTests(postgres),
        IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbFinalDocumentTests(MariaDbFixture mariaDb)
    : FinalDocumentTests(mariaDb),
        IClassFixture<MariaDbFixture>;

[Part(TestPart.Variants)]
public sealed class RowLevelSecurityFinalDocumentTests(RowLevelSecurityFixture postgres)
    : FinalDocumentTests(postgres),
        IClassFixture<RowLevelSecurityFixture>;

[Tier(TestTier.Integration)]
public sealed class SharedSqliteFinalDocumentTests() : FinalDocumentTests(database: null)
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.Variants)]
public sealed class SharedPostgresFinalDocumentTests(PostgresFixture postgres)
    : FinalDocumentTests(postgres),
        IClassFixture<PostgresFixture>
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.ThirdParty)]
public sealed class SharedMariaDbFinalDocumentTests(MariaDbFixture mariaDb)
    : FinalDocumentTests(mariaDb),
        IClassFixture<MariaDbFixture>
{
    protected override bool HasSharedTables => true;
}
