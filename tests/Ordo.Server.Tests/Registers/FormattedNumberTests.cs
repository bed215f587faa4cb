using Ordo.Client;
using Ordo.Server.Tests.Topics;

namespace Ordo.Server.Tests.Registers;

/// <summary>
/// What the client library says of numbers with a format holds inside of a program and over gRPC alike.
/// </summary>
public sealed class FormattedNumberTests(EmbeddedAndRemoteClientFixture clients)
    : IClassFixture<EmbeddedAndRemoteClientFixture>
{
    private static readonly DateOnly LastDayOfYear = new(2026, 12, 31);

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Issues_formatted_numbers_once_per_idempotency_key(bool remote)
    {
        var invoices = await CreateFormattedSequenceAsync(remote, "keys");
        var first = await invoices.NextAsync(LastDayOfYear, "order-1", cancellationToken: TestCancellationToken);
        Assert.Equal(
            ("INV-2026-01236", LastDayOfYear, 1236),
            (first.FormattedNumbers.Single(), first.DocumentDate, first.First)
        );
        var retry = await invoices.NextAsync(
            LastDayOfYear.AddDays(1),
            "order-1",
            cancellationToken: TestCancellationToken
        );
        Assert.Equal(first with { IsReplayed = true }, retry);
        Assert.Equal(
            retry,
            await invoices.GetByIdempotencyKeyAsync("order-1", cancellationToken: TestCancellationToken)
        );
        Assert.Equal(
            ["INV-2027-00001", "INV-2027-00002"],
            (
                await invoices.NextAsync(LastDayOfYear.AddDays(1), count: 2, cancellationToken: TestCancellationToken)
            ).FormattedNumbers
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rejects_the_idempotency_key_of_a_voided_number(bool remote)
    {
        var invoices = await CreateFormattedSequenceAsync(remote, "voids");
        var number = (
            await invoices.NextAsync(LastDayOfYear, "order-1", cancellationToken: TestCancellationToken)
        ).FormattedNumbers[0];
        await invoices.VoidNumberAsync(number, "paid elsewhere", TestCancellationToken);
        Assert.Equal(
            OrdoErrorCode.NumberVoided,
            await GetRejectionCodeAsync(() => invoices.VoidNumberAsync(number, "paid elsewhere", TestCancellationToken))
        );
        Assert.Equal(
            OrdoErrorCode.NumberVoided,
            await GetRejectionCodeAsync(() =>
                invoices.NextAsync(LastDayOfYear, "order-1", cancellationToken: TestCancellationToken).AsTask()
            )
        );
        Assert.Equal(
            OrdoErrorCode.NumberVoided,
            await GetRejectionCodeAsync(() =>
                invoices.GetByIdempotencyKeyAsync("order-1", cancellationToken: TestCancellationToken)
            )
        );
        Assert.Equal(
            OrdoErrorCode.NumberNotFound,
            await GetRejectionCodeAsync(() => invoices.VoidNumberAsync("INV-2026-09999", "x", TestCancellationToken))
        );
        Assert.Equal(
            OrdoErrorCode.InvalidRequest,
            await GetRejectionCodeAsync(() => invoices.VoidNumberAsync(number, "", TestCancellationToken))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rejects_invalid_formats_dates_and_counts(bool remote)
    {
        var invoices = await CreateFormattedSequenceAsync(remote, "refusals");
        Assert.Equal(
            OrdoErrorCode.InvalidRequest,
            await GetRejectionCodeAsync(() => invoices.CreateAsync(new NumberFormat("INV"), TestCancellationToken))
        );
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            await GetRejectionCodeAsync(() => invoices.CreateAsync(new NumberFormat("INV-{id}"), TestCancellationToken))
        );
        Assert.Equal(
            OrdoErrorCode.InvalidRequest,
            await GetRejectionCodeAsync(() => invoices.NextAsync(cancellationToken: TestCancellationToken).AsTask())
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            invoices.NextAsync(new DateOnly(1999, 12, 31), cancellationToken: TestCancellationToken).AsTask()
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            invoices.NextAsync(LastDayOfYear, count: 1001, cancellationToken: TestCancellationToken).AsTask()
        );
    }

    private async Task<ISequence> CreateFormattedSequenceAsync(bool remote, string name)
    {
        var invoices = clients.GetClient(remote).GetSequence($"{name}-{remote}");
        await invoices.CreateAsync(
            new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year)
            {
                PeriodStartIds = new Dictionary<string, long> { ["2026"] = 1236 },
            },
            TestCancellationToken
        );
        return invoices;
    }

    private static async Task<OrdoErrorCode> GetRejectionCodeAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<OrdoRejectedException>(call)).ErrorCode;
}
