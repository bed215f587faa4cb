using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>Tests issuing and voiding document numbers over both transports.</summary>
[Kind(TestKind.RealTime)]
public sealed class RegisterContractTests(ClientContractFixture clients) : IClassFixture<ClientContractFixture>
{
    private static readonly DateOnly LastDayOfYear = new(2026, 12, 31);

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Key_with_another_date_is_rejected_with_its_number_unless_that_is_void(Transport transport)
    {
        var token = TestCancellationToken;
        var invoices = await CreateFormattedSequenceAsync(transport, "redated");
        var first = await invoices.NextNumberAsync(LastDayOfYear, "order-1", cancellationToken: token);
        await AssertRejectedAsync(first.Number, LastDayOfYear);

        await invoices.VoidNumberAsync(first.Number, "unused", token);
        await AssertRejectedAsync(number: null, date: null);

        // The client merges most of these concurrent calls.
        async Task AssertRejectedAsync(string? number, DateOnly? date)
        {
            var calls = Enumerable
                .Range(1, 200)
                .Select(days => invoices.NextNumberAsync(LastDayOfYear.AddDays(days), "order-1", null, token).AsTask());
            foreach (var call in calls.ToList())
            {
                var error = await Assert.ThrowsAsync<OrdoRejectedException>(() => call);
                Assert.Equal((OrdoErrorCode.KeyReused, number, date), (error.ErrorCode, error.Number, error.Date));
                Assert.Equal(number is not null, error.Message.Contains(first.Number, StringComparison.Ordinal));
            }
        }
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Rejects_the_idempotency_key_of_a_voided_number(Transport transport)
    {
        var invoices = await CreateFormattedSequenceAsync(transport, "voids");
        var number = (
            await invoices.NextNumberAsync(LastDayOfYear, "order-1", cancellationToken: TestCancellationToken)
        ).Number;
        await invoices.VoidNumberAsync(number, "paid elsewhere", TestCancellationToken);
        Assert.Equal(
            OrdoErrorCode.NumberVoided,
            await GetRejectionCodeAsync(() => invoices.VoidNumberAsync(number, "paid elsewhere", TestCancellationToken))
        );
        Assert.Equal(
            OrdoErrorCode.NumberVoided,
            await GetRejectionCodeAsync(() =>
                invoices.NextNumberAsync(LastDayOfYear, "order-1", cancellationToken: TestCancellationToken).AsTask()
            )
        );
        Assert.True(
            (await invoices.GetIdempotencyKeyAsync("order-1", cancellationToken: TestCancellationToken))!.Voided
        );
        Assert.Equal(
            OrdoErrorCode.NotFound,
            await GetRejectionCodeAsync(() => invoices.VoidNumberAsync("INV-2026-09999", "x", TestCancellationToken))
        );
        Assert.Equal(
            OrdoErrorCode.Invalid,
            await GetRejectionCodeAsync(() => invoices.VoidNumberAsync(number, "", TestCancellationToken))
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Entries_explain_each_number_and_continue_after_a_range(Transport transport)
    {
        var token = TestCancellationToken;
        var invoices = await CreateFormattedSequenceAsync(transport, "explained");
        await invoices.NextNumberAsync(LastDayOfYear, reference: "Order 1", cancellationToken: token);
        Assert.Equal(64, (await invoices.AdvanceAsync("INV-2026-01300", "Paper forms", token)).SkippedCount);
        await invoices.NextNumberAsync(LastDayOfYear, cancellationToken: token);

        var issued = await FindAsync(new RegisterFilter { Reference = "Order 1" });
        Assert.True(issued is { Kind: NumberKind.Issued, Id: 1236, LastId: null, Reference: "Order 1", Reason: null });
        var range = await FindAsync(new RegisterFilter { OnlyExceptions = true });
        Assert.True(range is { Kind: NumberKind.Skipped, Id: 1237, LastId: 1300, Date: null, Reason: "Paper forms" });

        var page = await invoices
            .ListEntryPagesAsync(new RegisterFilter { Limit = 2 }, cancellationToken: token)
            .LastAsync(token);
        Assert.Equal(1301, (await FindAsync(new RegisterFilter { After = page.NextAfter })).Id);

        var period = Assert.Single((await invoices.GetAsync(cancellationToken: token))!.Register!.Periods);
        Assert.True(period is { FirstNumber: "INV-2026-01236", IssuedCount: 2, SkippedCount: 64, RestoredCount: 0 });

        ValueTask<RegisterEntry> FindAsync(RegisterFilter filter) =>
            invoices.ListEntriesAsync(filter, cancellationToken: token).SingleAsync(token);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Rejects_invalid_formats_dates_and_counts(Transport transport)
    {
        var invoices = await CreateFormattedSequenceAsync(transport, "refusals");
        Assert.Equal(
            OrdoErrorCode.Invalid,
            await GetRejectionCodeAsync(() =>
                invoices.CreateAsync(new SequenceOptions { Format = "INV" }, TestCancellationToken)
            )
        );
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            await GetRejectionCodeAsync(() =>
                invoices.CreateAsync(new SequenceOptions { Format = "INV-{id}" }, TestCancellationToken)
            )
        );
        Assert.Equal(
            OrdoErrorCode.FormatMismatch,
            await GetRejectionCodeAsync(() => invoices.NextAsync(cancellationToken: TestCancellationToken).AsTask())
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            invoices.NextNumberAsync(new DateOnly(1999, 12, 31), cancellationToken: TestCancellationToken).AsTask()
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            invoices.NextNumbersAsync(LastDayOfYear, count: 1001, cancellationToken: TestCancellationToken).AsTask()
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Register_is_read_in_pages_and_keeps_its_recent_keys(Transport transport)
    {
        var token = TestCancellationToken;
        var invoices = await CreateFormattedSequenceAsync(transport, "pages");
        await invoices.NextNumbersAsync(LastDayOfYear, 700, "batch", cancellationToken: token);
        Assert.Equal(
            new VoidedNumberInfo
            {
                Name = invoices.Name,
                Number = "INV-2026-01237",
                Id = 1237,
            },
            await invoices.VoidNumberAsync(1237, "jam", token)
        );
        Assert.True((await invoices.GetIdempotencyKeyAsync("batch", cancellationToken: token))!.Voided);
        Assert.Null(await invoices.GetIdempotencyKeyAsync("unused", cancellationToken: token));

        var pages = await invoices.ListEntryPagesAsync(cancellationToken: token).ToListAsync(token);
        Assert.True(pages.Count > 1);
        Assert.Equal(700, pages.Sum(page => page.Entries.Count));
        Assert.Equal(
            pages.SelectMany(page => page.Entries),
            await invoices.ListEntriesAsync(cancellationToken: token).ToListAsync(token)
        );
        var filtered = await invoices
            .ListEntriesAsync(new RegisterFilter { FromId = 1237, ToId = 1237 }, cancellationToken: token)
            .ToListAsync(token);
        var entry = Assert.Single(filtered);
        Assert.Equal(
            ("INV-2026-01237", LastDayOfYear, "batch", "jam"),
            (entry.Number, entry.Date, entry.IdempotencyKey, entry.VoidReason)
        );

        await invoices.ClosePeriodAsync("2026", token);
        Assert.Equal(OrdoErrorCode.Rejected, await GetRejectionCodeAsync(() => invoices.TrimAsync("2026", token)));
        Assert.Equal(OrdoErrorCode.Rejected, await GetRejectionCodeAsync(() => invoices.ExpireKeysAsync(token)));
        Assert.NotNull(await invoices.GetIdempotencyKeyAsync("batch", cancellationToken: token));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Trimmed_period_loses_its_counter_and_stays_closed(Transport transport)
    {
        var token = TestCancellationToken;
        var invoices = await CreateFormattedSequenceAsync(transport, "trim");
        var issued = await invoices.NextNumberAsync(LastDayOfYear, cancellationToken: token);
        Assert.Equal(OrdoErrorCode.Rejected, await GetRejectionCodeAsync(() => invoices.TrimAsync("2026", token)));
        await invoices.ClosePeriodsAsync("2026", token);

        Assert.Equal(1, await invoices.TrimAsync("2026", token));

        Assert.Equal(0, await invoices.TrimAsync("2026", token));
        var register = (await invoices.GetAsync(cancellationToken: token))!.Register!;
        Assert.Empty(register.Periods);
        Assert.Equal(("2026", issued.Number), (register.TrimmedThrough, register.LastTrimmedNumber));
        Assert.Equal(
            OrdoErrorCode.Rejected,
            await GetRejectionCodeAsync(() => invoices.ReopenPeriodAsync("2026", token))
        );
        Assert.Equal(
            OrdoErrorCode.NumberTrimmed,
            await GetRejectionCodeAsync(() => invoices.VoidNumberAsync(issued.Number, "jam", token))
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Periods_close_and_reopen_and_a_new_format_starts_with_the_next_period(Transport transport)
    {
        var token = TestCancellationToken;
        var invoices = await CreateFormattedSequenceAsync(transport, "periods");
        await invoices.ClosePeriodAsync("2026", token);
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await invoices.NextNumberAsync(LastDayOfYear, cancellationToken: token)
        );
        Assert.Equal(OrdoErrorCode.PeriodClosed, rejection.ErrorCode);
        await invoices.ReopenPeriodAsync("2026", token);
        await invoices.NextNumberAsync(LastDayOfYear, cancellationToken: token);

        var register = (await invoices.UpdateAsync(new() { Format = "RE-{yyyy}-{id}" }, token)).Register!;
        Assert.Equal(
            [(null, "INV-{yyyy}-{id:00000}"), ("2027", "RE-{yyyy}-{id}")],
            register.Formats.Select(format => (format.FromPeriod, format.Format))
        );
        Assert.Equal(
            "2030",
            (
                await invoices.UpdateAsync(new() { Format = "X-{yyyy}-{id}", FromPeriod = "2030" }, token)
            ).FormatFromPeriod
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Series_have_their_own_counters_and_share_idempotency_keys(Transport transport)
    {
        var token = TestCancellationToken;
        var receipts = clients.GetClient(transport).GetSequence($"series-{transport}");
        await receipts.CreateAsync(
            new SequenceOptions { Format = "{series}-{yy}Q{q}-{id}", Period = NumberPeriod.Quarter },
            token
        );
        var (north, south) = (receipts.WithSeries("N"), receipts.WithSeries("S"));
        var first = await north.NextNumberAsync(LastDayOfYear, "order", cancellationToken: token);
        Assert.Equal(
            OrdoErrorCode.KeyReused,
            await GetRejectionCodeAsync(() =>
                south.NextNumberAsync(LastDayOfYear, "order", cancellationToken: token).AsTask()
            )
        );
        var fenced = south.WithFence(new LockFence("not-held", 1));
        Assert.Equal(
            OrdoErrorCode.StaleFencingToken,
            await GetRejectionCodeAsync(() =>
                fenced.NextNumberAsync(LastDayOfYear, "order", cancellationToken: token).AsTask()
            )
        );
        var retry = await north.NextNumberAsync(LastDayOfYear, "order", cancellationToken: token);
        Assert.Equal(("N-26Q4-1", "N"), (first.Number, first.Series));
        Assert.Equal((first, first.GetHashCode()), (retry, retry.GetHashCode()));
        Assert.Equal(
            (false, true, first.KeyRetentionEndsAt),
            (first.Replayed, retry.Replayed, retry.KeyRetentionEndsAt)
        );
        var key = await receipts.GetIdempotencyKeyAsync("order", cancellationToken: token);
        Assert.Equal((first, false), (Assert.Single(key!.Numbers), key.Voided));

        var preview = await south.PreviewNumberAsync(LastDayOfYear, cancellationToken: token);
        Assert.Equal(preview, await south.NextNumberAsync(LastDayOfYear, cancellationToken: token));
        await receipts.VoidNumberAsync("S-26Q4-1", "unused", token);
        var all = await ReadAsync(receipts);
        Assert.Equal([("N", null), ("S", "unused")], all.Entries.Select(entry => (entry.Series, entry.VoidReason)));
        Assert.Equal([all.Entries[1]], (await ReadAsync(receipts, new RegisterFilter { Number = "S-26Q4-1" })).Entries);
        Assert.Equal([all.Entries[0]], (await ReadAsync(north)).Entries);

        ValueTask<RegisterEntryPage> ReadAsync(ISequence sequence, RegisterFilter? filter = null) =>
            sequence.ListEntryPagesAsync(filter, cancellationToken: token).SingleAsync(token);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Rejects_a_bad_series_and_a_different_maximum_length(Transport transport)
    {
        var token = TestCancellationToken;
        var receipts = clients.GetClient(transport).GetSequence($"bad-series-{transport}");
        var format = new SequenceOptions { Format = "{series}-{id}", MaxLength = 5 };
        await receipts.CreateAsync(format, token);
        Assert.Equal(5, (await receipts.CreateAsync(format, token)).Register!.MaxLength);
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            await GetRejectionCodeAsync(() => receipts.CreateAsync(format with { MaxLength = null }, token))
        );
        Assert.Equal(
            OrdoErrorCode.FormatMismatch,
            await GetRejectionCodeAsync(() => receipts.UpdateAsync(new() { Format = "{id}" }, token))
        );
        await receipts.WithSeries("BER").NextNumberAsync(LastDayOfYear, cancellationToken: token);

        await AssertRejectedAsync(OrdoErrorCode.FormatMismatch, receipts);
        await AssertRejectedAsync(OrdoErrorCode.FormatMismatch, receipts.WithSeries("ber"));
        await AssertRejectedAsync(OrdoErrorCode.Exhausted, receipts.WithSeries("BERN"));
        var withoutSeries = await CreateFormattedSequenceAsync(transport, "no-series");
        await AssertRejectedAsync(OrdoErrorCode.FormatMismatch, withoutSeries.WithSeries("BER"));
        Assert.Throws<ArgumentException>(() => receipts.WithSeries("BER "));
        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await receipts.WithSeries("BER").NextAsync(token)
        );

        async Task AssertRejectedAsync(OrdoErrorCode code, ISequence sequence)
        {
            Assert.Equal(
                code,
                await GetRejectionCodeAsync(() => sequence.PreviewNumberAsync(LastDayOfYear, cancellationToken: token))
            );
            Assert.Equal(
                code,
                await GetRejectionCodeAsync(async () =>
                    await sequence.NextNumberAsync(LastDayOfYear, cancellationToken: token)
                )
            );
        }
    }

    private async Task<ISequence> CreateFormattedSequenceAsync(Transport transport, string name)
    {
        var invoices = clients.GetClient(transport).GetSequence($"{name}-{transport}");
        await invoices.CreateAsync(
            new SequenceOptions
            {
                Format = "INV-{yyyy}-{id:00000}",
                Period = NumberPeriod.Year,
                PeriodStartIds = new Dictionary<string, long> { ["2026"] = 1236 },
            },
            TestCancellationToken
        );
        return invoices;
    }

    private static async Task<OrdoErrorCode> GetRejectionCodeAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<OrdoRejectedException>(call)).ErrorCode;
}
