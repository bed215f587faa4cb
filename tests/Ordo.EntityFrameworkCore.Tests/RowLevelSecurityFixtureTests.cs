namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Without a working policy, the other tests with this fixture would still pass.</summary>
[Part(TestPart.Variants)]
public sealed class RowLevelSecurityFixtureTests(RowLevelSecurityFixture postgres)
    : DatabaseTest(postgres),
        IClassFixture<RowLevelSecurityFixture>
{
    [Fact]
    public async Task Another_tenant_sees_no_row()
    {
        await App.SaveAsync(new Invoice());
        var other = CreateApplication(configureOptions: options =>
            options.UseNpgsql($"{ConnectionString};Application Name=other")
        );

        await using var context = other.CreateContext();
        Assert.Empty(await context.Invoices.ToListAsync());
        await AssertNumbersAsync("2026-1");
    }
}
