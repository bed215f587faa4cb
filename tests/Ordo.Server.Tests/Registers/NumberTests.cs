using Ordo.Client;
using Ordo.Server.Tests.Topics;

namespace Ordo.Server.Tests.Registers;

/// <summary>
/// What the client library says of numbers with a format holds inside of a program and over gRPC alike.
/// </summary>
public sealed class NumberTests(Clients clients) : IClassFixture<Clients>
{
    private static readonly DateOnly LastDay = new(2026, 12, 31);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Documents_get_numbers_under_their_keys(bool remote)
    {
        var invoices = await CreateAsync(remote, "keys");
        var one = await invoices.NextAsync(LastDay, "order-1", cancellationToken: Cancellation);
        Assert.Equal(("INV-2026-01236", LastDay, 1236), (one.Texts.Single(), one.Date, one.First));
        var again = await invoices.NextAsync(LastDay.AddDays(1), "order-1", cancellationToken: Cancellation);
        Assert.Equal(one with { Repeated = true }, again);
        Assert.Equal(again, await invoices.GetKeyAsync("order-1", cancellationToken: Cancellation));
        Assert.Equal(
            ["INV-2027-00001", "INV-2027-00002"],
            (await invoices.NextAsync(LastDay.AddDays(1), count: 2, cancellationToken: Cancellation)).Texts
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_void_number_is_refused_to_its_key(bool remote)
    {
        var invoices = await CreateAsync(remote, "voids");
        var number = (await invoices.NextAsync(LastDay, "order-1", cancellationToken: Cancellation)).Texts[0];
        await invoices.VoidAsync(number, "paid elsewhere", Cancellation);
        Assert.Equal(
            OrdoRefusal.Void,
            await RefusalOf(() => invoices.VoidAsync(number, "paid elsewhere", Cancellation))
        );
        Assert.Equal(
            OrdoRefusal.Void,
            await RefusalOf(() => invoices.NextAsync(LastDay, "order-1", cancellationToken: Cancellation).AsTask())
        );
        Assert.Equal(
            OrdoRefusal.Void,
            await RefusalOf(() => invoices.GetKeyAsync("order-1", cancellationToken: Cancellation))
        );
        Assert.Equal(
            OrdoRefusal.NoNumber,
            await RefusalOf(() => invoices.VoidAsync("INV-2026-09999", "x", Cancellation))
        );
        Assert.Equal(OrdoRefusal.Invalid, await RefusalOf(() => invoices.VoidAsync(number, "", Cancellation)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_will_not_do_is_refused(bool remote)
    {
        var invoices = await CreateAsync(remote, "refusals");
        Assert.Equal(
            OrdoRefusal.Invalid,
            await RefusalOf(() => invoices.CreateAsync(new NumberFormat("INV"), Cancellation))
        );
        Assert.Equal(
            OrdoRefusal.Differs,
            await RefusalOf(() => invoices.CreateAsync(new NumberFormat("INV-{id}"), Cancellation))
        );
        Assert.Equal(
            OrdoRefusal.Invalid,
            await RefusalOf(() => invoices.NextAsync(cancellationToken: Cancellation).AsTask())
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            invoices.NextAsync(new DateOnly(1999, 12, 31), cancellationToken: Cancellation).AsTask()
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            invoices.NextAsync(LastDay, count: 1001, cancellationToken: Cancellation).AsTask()
        );
    }

    private async Task<ISequence> CreateAsync(bool remote, string name)
    {
        var invoices = clients.Of(remote).Sequence($"{name}-{remote}");
        await invoices.CreateAsync(
            new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year)
            {
                Starts = new Dictionary<string, long> { ["2026"] = 1236 },
            },
            Cancellation
        );
        return invoices;
    }

    private static async Task<OrdoRefusal> RefusalOf(Func<Task> call) =>
        (await Assert.ThrowsAsync<OrdoRefusedException>(call)).Refusal;
}
