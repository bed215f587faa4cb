namespace Ordo.FaultInjector;

/// <summary>A resource whose value starts at 0. Each write adds 1 and returns the new value.</summary>
/// <remarks>Treating all resources as counters lets them share one workload and one set of checkers.</remarks>
/// <param name="Name">The name in the history.</param>
internal abstract record Counter(string Name)
{
    /// <summary>The value is the last ID.</summary>
    public sealed record Sequence(string Name) : Counter(Name);

    /// <summary>The value is the last invoice number of one day. Numbering restarts every day.</summary>
    public sealed record Invoices(DateOnly Date) : Counter($"{Prefix}{Date:yyyyMMdd}")
    {
        public const string SequenceName = "invoices";
        public const string Prefix = "INV-";

        /// <summary>An invoice number is the name of its counter, a hyphen and the value.</summary>
        public const string Format = Prefix + "{yyyy}{MM}{dd}-{id}";
    }

    /// <summary>The value is the last offset. A write publishes its ID.</summary>
    public sealed record Topic(string Name) : Counter(Name);

    /// <summary>The value is the version of a node in the tree. A write stores its ID as the data.</summary>
    public sealed record Node(string Name) : Counter(Name);
}
