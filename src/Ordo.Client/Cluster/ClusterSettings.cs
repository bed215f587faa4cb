namespace Ordo.Client;

/// <summary>The settings that are stored in a cluster.</summary>
public sealed record ClusterSettings
{
    /// <summary>
    /// Whether a request for IDs may create its sequence. It is true in a new cluster. If it is false, a misspelled
    /// name is rejected with <see cref="OrdoErrorCode.SequenceNotFound"/>.
    /// </summary>
    public bool AutoCreateSequences { get; init; }
}

/// <summary>A change of the settings. A property that is null keeps its value. Set at least one.</summary>
public sealed record ClusterSettingsUpdate
{
    /// <summary>Whether a request for IDs may create its sequence.</summary>
    public bool? AutoCreateSequences { get; init; }
}
