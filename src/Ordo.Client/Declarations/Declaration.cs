namespace Ordo.Client.Declarations;

/// <summary>A sequence or topic that an application has declared, with its definition.</summary>
/// <param name="Kind"><see cref="SequenceKind"/> or <see cref="TopicKind"/>. Each kind has its own names.</param>
internal abstract record Declaration(string Kind, string Name)
{
    public const string SequenceKind = "sequence";
    public const string TopicKind = "topic";

    public virtual bool HasSameDefinition(Declaration other) => this == other;

    /// <summary>Creates the sequence or topic. If it exists, the cluster compares the definitions instead.</summary>
    public abstract Task ApplyAsync(IOrdoClient client, CancellationToken cancellationToken);
}

internal sealed record SequenceDeclaration(string Name, SequenceOptions Options) : Declaration(SequenceKind, Name)
{
    // A record compares a dictionary by reference, so the start IDs need their own comparison.
    public override bool HasSameDefinition(Declaration other) =>
        other is SequenceDeclaration { Options: var otherOptions }
        && Options == otherOptions with { PeriodStartIds = Options.PeriodStartIds }
        && Options.PeriodStartIds.ToHashSet().SetEquals(otherOptions.PeriodStartIds);

    public override Task ApplyAsync(IOrdoClient client, CancellationToken cancellationToken) =>
        client.GetSequence(Name).CreateAsync(Options, cancellationToken);
}

internal sealed record TopicDeclaration(string Name, TopicOptions Options) : Declaration(TopicKind, Name)
{
    public override async Task ApplyAsync(IOrdoClient client, CancellationToken cancellationToken)
    {
        try
        {
            await client.GetTopic(Name).CreateAsync(Options, cancellationToken).ConfigureAwait(false);
        }
        catch (OrdoRejectedException rejection)
            when (Options is { Retention: null, KeyRetention: null }
                && rejection.ErrorCode == OrdoErrorCode.ConfigurationMismatch
            )
        {
            // The topic exists, and the application leaves its settings to the operator.
        }
    }
}
