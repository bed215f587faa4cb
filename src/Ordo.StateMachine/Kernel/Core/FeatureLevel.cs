using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The feature level is the version of the command set. It makes rolling upgrades possible.</summary>
/// <remarks>
/// Every command states the level that it requires. If the cluster's level is too low for a command, a member raises
/// the level before it proposes the command. The member does so only after all members have announced support for the
/// new level. The level never decreases.
/// </remarks>
public static class FeatureLevel
{
    /// <summary>The level at which every cluster starts.</summary>
    public const int Initial = 1;
}

internal readonly record struct FeatureLevelRow(byte Level) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)CoreRecordKind.FeatureLevel);
        writer.WriteByte(Level);
    }
}
