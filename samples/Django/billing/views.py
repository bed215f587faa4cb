from django.core.exceptions import ValidationError
from django.db import transaction
from django.http import JsonResponse
from django.urls import path
from django.views.decorators.http import require_POST

from .models import Invoice, Line
from .numbering import assign_number_on_commit


@require_POST
def create_invoice(request):
    invoice = Invoice(customer=request.POST.get("customer", ""))
    try:
        invoice.clean_fields()
        with transaction.atomic():
            invoice.save()
            assign_number_on_commit(invoice)
            for amount in request.POST.getlist("amount"):
                line = Line(invoice=invoice, amount=amount)
                line.clean_fields()  # An invalid line rolls the invoice back, which uses no number.
                line.save()
    except ValidationError as error:
        return JsonResponse(error.message_dict, status=400)
    return JsonResponse({"id": invoice.pk, "number": invoice.number}, status=201)


urlpatterns = [path("invoices", create_invoice)]
