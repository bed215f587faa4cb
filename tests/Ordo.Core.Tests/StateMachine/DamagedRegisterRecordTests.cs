using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests values that no command produces, but that a damaged or edited snapshot can contain.</summary>
public sealed class DamagedRegisterRecordTests
{
    [Theory]
    [InlineData(PeriodKind.Year)]
    [InlineData(PeriodKind.Quarter)]
    public void Date_in_fiscal_year_zero_starts_no_period(PeriodKind kind) =>
        Assert.False(new PeriodRule(kind, YearStartMonthDay: 401).IsPeriodStartDate(DateOnly.MinValue));

    [Theory]
    [InlineData(19, 1, false)]
    [InlineData(20, 0, true)]
    [InlineData(1, 99, true)]
    public void Template_must_have_a_printable_width_and_a_known_check_digit(int width, int checkDigit, bool fails)
    {
        var writer = new ByteWriter();
        new NumberTemplate(default, "", width, "") { CheckDigitKind = (CheckDigitKind)checkDigit }.WriteTo(writer);
        var reader = new ByteReader(writer.WrittenSpan);

        NumberTemplate.Read(ref reader);

        Assert.Equal(fails, reader.HasFailed);
    }
}
