namespace Ordo.StateMachine;

/// <summary>Estimates how much memory the records of registers use. See <see cref="MemoryFootprint"/>.</summary>
internal static class RegisterFootprint
{
    public static QuotaUsage ForRegister(int nameLength) => new(0, 1024 + (2 * nameLength));

    public static QuotaUsage ForNumberFormat(int nameLength, int formatLength) =>
        new(0, 512 + (2 * nameLength) + (8 * formatLength));

    /// <remarks>Each period of a series also pays for the series' entries in the register's lookup tables.</remarks>
    public static QuotaUsage ForRegisterPeriod(int nameLength, int seriesLength = 0)
    {
        var seriesBytes = seriesLength == 0 ? 0 : 192 + (4 * seriesLength);
        return new(0, 640 + (2 * nameLength) + seriesBytes);
    }

    public static QuotaUsage ForIssuedNumbers(long count, int keyLength) => new(count, count * (32 + keyLength));

    /// <remarks>The numbers in a range do not count toward the limit of retained numbers.</remarks>
    public static QuotaUsage ForRanges(long count) => new(0, count * 160);

    public static QuotaUsage ForVoidedNumber(int nameLength, int reasonLength) =>
        new(0, 160 + (2 * (nameLength + reasonLength)));
}
