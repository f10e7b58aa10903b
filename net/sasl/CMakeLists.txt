zabd_folder(zabd_sasl LEVEL WARM LINK zabd_base sasl2 gssapi_krb5)
