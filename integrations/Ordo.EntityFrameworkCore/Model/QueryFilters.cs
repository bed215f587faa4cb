using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>Finds query filters whose result depends on the context, as a filter by the current tenant does.</summary>
internal static class QueryFilters
{
    private const string CacheAnnotation = "Ordo:TypeFilteredByContext";

    /// <summary>Returns the name of an entity type with such a filter, or null if the model has none.</summary>
    public static string? FindTypeFilteredByContext(IModel model) =>
        model
            .GetOrAddRuntimeAnnotationValue(
                CacheAnnotation,
                static model => model!.GetEntityTypes().Where(IsFilteredByContext).ToList(),
                model
            )
            .FirstOrDefault()
            ?.DisplayName();

    private static bool IsFilteredByContext(IEntityType type)
    {
        var finder = new ContextFinder();
        foreach (var filter in type.GetDeclaredQueryFilters())
        {
            finder.Visit(filter.Expression);
        }

        return finder.HasFoundContext;
    }

    private sealed class ContextFinder : ExpressionVisitor
    {
        public bool HasFoundContext { get; private set; }

        public override Expression? Visit(Expression? node)
        {
            // The context can also be hidden behind an interface, such as one that only has the tenant.
            HasFoundContext |=
                node is ConstantExpression { Value: DbContext } || node?.Type.IsAssignableTo(typeof(DbContext)) == true;
            return base.Visit(node);
        }
    }
}
