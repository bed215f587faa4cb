using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The feature level is the version of the state machine's rules, which are its commands, results, records, charges
/// and limits. It makes rolling upgrades possible.
/// </summary>
/// <remarks>
/// All builds that support a level must compute the same state at that level. A new rule therefore begins at the log
/// entry that raises the level, which a member proposes once all members support it. The level never decreases.
/// </remarks>
public static class FeatureLevel
{
    /// <summary>The rules of version 1.0.0-rc.1.</summary>
    public const int Initial = 1;

    /// <summary>The rules that have been added or changed since 1.0.0-rc.1.</summary>
    public const int Second = 2;
}

/// <param name="SecondLevelAtMs">See <see cref="CoreModule.SecondLevelAtMs"/>.</param>
internal readonly record struct FeatureLevelRow(byte Level, long? SecondLevelAtMs = null) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)CoreRecordKind.FeatureLevel);
        writer.WriteByte(Level);
        if (SecondLevelAtMs is { } timeMs)
        {
            writer.WriteVarInt64(timeMs);
        }
    }
}
