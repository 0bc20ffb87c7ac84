"""Enters the data of tryton.sql.gz. The system does not run this; it is only needed to make the dump anew:

trytond-admin -d tryton -u sale --activate-dependencies --email admin@tryton.test
python prepare.py
pg_dump --no-owner tryton | grep -v '^.\\(un\\)\\?restrict ' | sed "s/$(date -uI) /2027-01-01 /g" | gzip -9n

`sed` dates the rows before the visit, whose day the simulation's clock starts at.
"""

from datetime import date
from decimal import Decimal

from proteus import Model, config  # type: ignore[import-not-found]

connection = config.set_trytond("tryton")

from trytond.modules.account.tests import tools as account  # type: ignore[import-not-found]
from trytond.modules.account_invoice.tests import tools as invoice  # type: ignore[import-not-found]
from trytond.modules.company.tests import tools as company  # type: ignore[import-not-found]
from trytond.transaction import Transaction  # type: ignore[import-not-found]

company.create_company()
account.create_chart()
accounts = account.get_accounts()
year = account.create_fiscalyear(today=(date(2027, 1, 1), date(2027, 12, 31)))
invoice.set_fiscalyear_invoice_sequences(year).click("create_period")

(journal,) = Model.get("account.journal").find([("type", "=", "cash")])
cash = accounts["cash"]
Model.get("account.invoice.payment.method")(
    name="Cash", journal=journal, credit_account=cash, debit_account=cash
).save()

category = Model.get("product.category")(name="Services", accounting=True, account_revenue=accounts["revenue"])
category.save()
product = Model.get("product.template")(name="Consulting", type="service", account_category=category)
(product.default_uom,) = Model.get("product.uom").find([("name", "=", "Hour")])
product.salable = True
product.list_price = Decimal(80)
product.save()

for login, groups in {"sally": ["Party Administration", "Sales"], "andy": ["Accounting"]}.items():
    user = Model.get("res.user")(name=login.title(), login=login, password=f"{login}-test-password")
    user.groups.extend(Model.get("res.group").find([("name", "in", groups)]))
    user.companies.append(company.get_company())
    user.company = company.get_company()
    user.save()

# The visit takes its wizard to be the sixth.
with Transaction().start("tryton", 0) as transaction:
    transaction.connection.execute("SELECT setval('ir_session_wizard_id_seq', 5)")
