using System;
using System.Collections.Generic;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A setting of a sequence, topic or lock. The values are stored, so they must not change.</summary>
public enum ResourceSetting : byte
{
    Start = 0,
    Step = 1,
    KeyRetentionMs = 2,
    Format = 3,
    Period = 4,
    YearStart = 5,
    Chronological = 6,
    MaxLength = 7,
    PeriodStartId = 8,
    MaxMessages = 9,
    MaxBytes = 10,
    MaxAgeMs = 11,
    Limit = 13,
}

/// <summary>The first setting in which a request differs from the existing sequence, topic or lock.</summary>
/// <param name="Existing">The existing value as text, or an empty string if there is none.</param>
/// <param name="Requested">The requested value as text, or an empty string if there is none.</param>
public sealed record SettingMismatch(ResourceSetting Setting, string Existing, string Requested) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 5, Read);

    /// <summary>Returns null if the values are equal.</summary>
    public static SettingMismatch? Find<T>(ResourceSetting setting, T existing, T requested) =>
        EqualityComparer<T>.Default.Equals(existing, requested)
            ? null
            : new(setting, Format(existing), Format(requested));

    /// <summary>Creates the result that rejects the command.</summary>
    public CommandResult ToResult() => CommandResult.FromStatus(CommandStatus.ConfigurationMismatch, this);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteByte((byte)Setting);
        writer.WriteString(Existing);
        writer.WriteString(Requested);
    }

    private static string Format<T>(T value) => string.Create(CultureInfo.InvariantCulture, $"{value}");

    private static SettingMismatch Read(ref ByteReader reader)
    {
        var setting = (ResourceSetting)reader.ReadByte();
        if (!Enum.IsDefined(setting))
        {
            reader.MarkFailed();
        }

        return new SettingMismatch(setting, reader.ReadString(), reader.ReadString());
    }
}
