using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Raises a counter so that it continues after a number. The command never lowers a counter or resumes a sequence. On
/// success, the payload is <see cref="AdvancedSequence"/>.
/// </summary>
/// <param name="AfterNumber">A formatted number, or a decimal ID if the sequence has no format.</param>
/// <param name="Reason">Why the numbers are skipped, or empty. The register and the audit log show it.</param>
public sealed record AdvanceSequenceCommand(string Name, string AfterNumber, string Reason = "") : Command
{
    public override string TargetName => Name;

    internal static CommandDefinition<AdvanceSequenceCommand> Definition { get; } =
        new(kind: 7, Permission.Admin, static (name, ref reader) =>
            new(name, reader.ReadString(), reader.ReadString())
        );

    public override string? Validate() =>
        SequenceRules.ValidateName(Name)
        ?? SequenceRules.ValidateNumber(AfterNumber)
        ?? (Reason.Length > 0 ? SequenceRules.ValidateReason(Reason) : null);

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(AfterNumber);
        writer.WriteString(Reason);
    }
}

/// <summary>
/// Lets a suspended sequence issue numbers again, in all periods and series. On success, the payload is
/// <see cref="ResumeOutcome"/>.
/// </summary>
/// <remarks>
/// The command is safe to repeat. If the sequence has already resumed, a list of used numbers can still raise its
/// counters, but no IDs are skipped a second time.
/// </remarks>
public sealed record ResumeSequenceCommand(string Name, ResumeEvidence Evidence) : Command
{
    public override string TargetName => Name;

    internal static CommandDefinition<ResumeSequenceCommand> Definition { get; } =
        new(kind: 8, Permission.Admin, static (name, ref reader) => new(name, ResumeEvidence.Read(ref reader)));

    public override string? Validate() => SequenceRules.ValidateName(Name) ?? Evidence.Validate();

    public override long EstimateWork(IStateView state) =>
        Evidence is ResumeEvidence.UsedNumbers used
            ? CommandWork.Moderate + (CommandWork.IndexChange * used.Numbers.Count)
            : CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => Evidence.WriteTo(writer);
}

/// <summary>
/// Ends the suspension of new names, so that sequences that are created from now on can issue numbers at once. The
/// command is rejected while any sequence is suspended. On success, the payload is <see cref="ResumeOutcome"/>.
/// </summary>
/// <remarks>
/// After a restore, a new sequence starts suspended. A sequence with the same name may have been created after the
/// backup, and may have issued numbers.
/// </remarks>
public sealed record ResumeNewNamesCommand : Command
{
    internal static CommandDefinition<ResumeNewNamesCommand> Definition { get; } =
        new(kind: 9, Permission.Admin, static (_, ref _) => new());

    public override string? Validate() => null;

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;
}
